// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
package import Quorum
import TextFormats

/// What one member approves for a grant. Members need not agree: the run takes the most careful of all their terms.
package struct GrantTerms: Equatable, Sendable {
    /// What a lost grant may have signed.
    package enum Loss: Equatable, Sendable {
        /// The member knows of no earlier grant.
        case none
        /// Everything, until it ended at this time.
        case endedAt(Int64)
        /// Everything, until now.
        case everything
        /// What an audit log says.
        case logged([SignedCharge])
    }

    /// What a run must have to take it.
    package enum Kind: Equatable, Sendable {
        /// The run's ticket, before a time in milliseconds since 1970. It may not begin before another.
        case new(Loss, notBefore: Int64, before: Int64)
        /// The grant itself.
        case renewal
    }

    /// The ticket of the run that takes it first, which names the grant from then on.
    package let grant: [UInt8]
    package let kind: Kind
    /// The run must have no older rules.
    package let rulesVersion: UInt64
    /// Milliseconds since 1970, UTC.
    package let validUntil: Int64

    package init(grant: [UInt8], _ kind: Kind, rulesVersion: UInt64, validUntil: Int64) {
        self.grant = grant
        self.kind = kind
        self.rulesVersion = rulesVersion
        self.validUntil = validUntil
    }

    package init(text: [UInt8]) throws {
        let object = try JSONNode(signed: text).object([
            "grant", "rules_version", "valid_until_ms", "not_before_ms", "before_ms", "spent",
        ])
        grant = try object.required("grant").hex(count: 32)
        rulesVersion = UInt64(try object.required("rules_version").milliseconds())
        validUntil = try object.required("valid_until_ms").milliseconds()
        guard let spent = object["spent"] else {
            kind = .renewal
            return
        }
        kind = try .new(
            Self.loss(spent), notBefore: object.required("not_before_ms").milliseconds(),
            before: object.required("before_ms").milliseconds())
    }

    private static func loss(_ node: JSONNode) throws -> Loss {
        switch node.kind {
        case .string: try node.one(of: [Loss.none, .everything]) { $0 == .none ? "nothing" : "everything" }
        case .number: .endedAt(try node.milliseconds())
        default: .logged(try node.elements(atMost: 64 * Limits.budgets).map(SignedCharge.init))
        }
    }

    /// What the member signs.
    package var text: [UInt8] {
        var terms: [JSONMember] = []
        if case .new(let loss, let notBefore, let before) = kind {
            let spent: JSONValue =
                switch loss {
                case .none: "nothing"
                case .endedAt(let time): .number(time)
                case .everything: "everything"
                case .logged(let charges): .array(charges.map(\.json))
                }
            terms = [("not_before_ms", .number(notBefore)), ("before_ms", .number(before)), ("spent", spent)].map(
                JSONMember.init)
        }
        let head: [(String, JSONValue)] = [
            ("grant", .hex(grant)), ("rules_version", .number(rulesVersion)), ("valid_until_ms", .number(validUntil)),
        ]
        return JSONValue.object(head.map(JSONMember.init) + terms).compact()
    }

    /// Whether both members approve the same thing.
    package func agrees(with other: GrantTerms) -> Bool {
        grant == other.grant && (kind == .renewal) == (other.kind == .renewal)
    }
}

extension CheckedMembers {
    /// The threshold, and more than half of the members. So any two grants share a member, whose tool signs no second.
    package var neededForGrant: Int { max(threshold, keys.count / 2 + 1) }
}
