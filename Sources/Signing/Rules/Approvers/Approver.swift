// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Primitives
import Protocol
package import Quorum
import TextFormats

/// A person who can approve operations: a member, or an entry of `approvers`.
package struct Approver: Equatable, Sendable {
    package let name: String
    /// For a member: the fingerprint of their key. An entry names it, so that its passkey ends with that key.
    package let member: [UInt8]?
    package let key: QuorumPublicKey?
    package let passkey: Passkey?
    /// Whether they can void the rules that name them, alone.
    package let mayFreeze: Bool

    /// The keys by which a signature can be theirs.
    var points: [[UInt8]] { [key?.signingPoint, passkey?.point].compactMap(\.self) }

    /// For members.
    package var words: Statement {
        let standing = member.map { "member with key \(Hex.encode($0))" } ?? "holds no share"
        let parts = [
            name, standing, key.map { "key \(Hex.encode($0.fingerprint))" },
            passkey.map { "passkey \(Hex.encode(P256.compressed($0.point))) on \($0.origin)" },
            mayFreeze ? "may FREEZE" : nil,
        ]
        return ("Approver", parts.compactMap(\.self).joined(separator: ", "))
    }

    /// Whether this is their name, byte for byte.
    package func isNamed(_ other: String) -> Bool { name.utf8.elementsEqual(other.utf8) }
}

extension Approver {
    /// Reads `approvers` of the document.
    static func all(in node: JSONNode?) throws -> [Approver] {
        guard let node else { return [] }
        let all = try node.elements(atMost: Limits.members).map(Approver.init)
        let points = all.flatMap(\.points)
        guard Set(all.map(\.name)).count == all.count, Set(points).count == points.count else {
            throw node.refusal(.badRules, "contains a duplicate name or key", hint: "list each person only once")
        }
        return all
    }

    private init(_ node: JSONNode) throws {
        let object = try node.object(["name", "member", "public_key", "passkey", "may_freeze"])
        name = try object.required("name").approverName()
        member = try object["member"]?.hex(count: SHA256.byteCount)
        passkey = try object["passkey"].map(Passkey.init)
        mayFreeze = try object["may_freeze"]?.truth() ?? false
        key = try object["public_key"].map { written in
            guard let key = try? QuorumPublicKey(written.hex()) else {
                throw written.refusal(
                    .badRules, "is not a public key", hint: "run renclave key generate NAME to create one in NAME.pub")
            }
            return key
        }
        guard member == nil || key == nil else {
            throw node.refusal(
                .badRules, "refers to a member, whose key is already in the manifest", hint: "remove \"public_key\"")
        }
        guard key != nil || passkey != nil else { throw node.refusal(.badRules, "needs \"public_key\" or \"passkey\"") }
    }
}

/// Whose approvals a rule counts.
package struct ApprovalTerms: Equatable, Sendable {
    static let fields = ["approvers", "passkeys", "passkey_lists"]

    /// nil for the manifest set.
    package let names: Set<String>?
    /// How many approvals may come from passkeys.
    package let mostPasskeys: Int
    /// Whether one touch of a passkey may decide on many requests.
    package let acceptsPasskeyLists: Bool
    /// Whether a person without a share counts.
    let namesOutsider: Bool
    /// Whether the members among them are too few to approve alone.
    let requiresOutsider: Bool

    init(_ object: JSONBody, _ kind: RuleKind, approvers: [Approver]) throws {
        if Self.fields.contains(where: { object[$0] != nil }) {
            _ = try object.required("approvals", hint: "it sets how many of the approvers must approve")
        }
        let names = try object["approvers"]?.set { try $0.approverName() }
        self.names = names
        mostPasskeys = try object["passkeys"]?.number(in: 0...kind.approvals) ?? 0
        acceptsPasskeyLists = try object["passkey_lists"]?.truth() ?? false
        // A hostile page gains many approvals from one touch, so something else must limit the loss.
        let isLimited = !kind.budgets.isEmpty || mostPasskeys < kind.approvals
        if acceptsPasskeyLists, mostPasskeys == 0 || !isLimited {
            throw try object.required("passkey_lists").refusal(
                .badRules, #"requires "passkeys", and either a budget or at least one approval by key"#)
        }
        if let names, names.count < kind.approvals {
            throw try object.required("approvers").refusal(
                .badRules, "lists fewer people than the number of required approvals")
        }
        let outsiders = approvers.count { $0.member == nil && names?.contains($0.name) == true }
        namesOutsider = outsiders > 0
        requiresOutsider = names.map { $0.count - outsiders < kind.approvals } ?? false
        guard !kind.allowed.isDisjoint(with: [.export, .delegate]), namesOutsider || mostPasskeys > 0 else { return }
        throw try object.required(namesOutsider ? "approvers" : "passkeys").refusal(
            .badRules,
            #"can't be used with "export" or "delegate", which only members can approve, using their own keys"#,
            hint: #"move "export" and "delegate" to a separate rule"#)
    }

    /// Whether they count no further people.
    func areWithin(_ other: ApprovalTerms) -> Bool {
        guard let permitted = other.names else { return !namesOutsider }
        guard let names else { return false }
        return names.isSubset(of: permitted)
    }

    /// What members see of it.
    var lines: [RuleLine] {
        let people = names.map { [RuleLine(.approvers, $0.listed)] } ?? []
        let reach = acceptsPasskeyLists ? "; one touch can approve a WHOLE LIST" : ""
        let passkeys = RuleLine(.passkeys, "at most \(mostPasskeys) of the approvals\(reach)")
        return people + (mostPasskeys == 0 ? [] : [passkeys])
    }
}

extension JSONNode {
    fileprivate func approverName() throws -> String {
        try Text(Limits.aliasBytes, isVisible: true).read(self)
    }
}
