// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Quorum
import RuleAnalysis
package import Rules
package import Session

/// Rules with approvals, which may be too few, or invalid.
package struct ApprovedRules: Sendable {
    package let rules: SigningRules
    package private(set) var approvals: [RulesApproval]

    package init(_ rules: SigningRules, approvals: [RulesApproval]) {
        self.rules = rules
        self.approvals = approvals
    }

    /// Reads the fields of `POST /rules`.
    package init(_ body: JSONBody) throws {
        self.init(
            try SigningRules(Array(body[RulesCalls.document].utf8)),
            approvals: try body[RulesCalls.approvals].map(RulesApproval.init))
    }

    /// The rules that an enclave holds, unverified; nil if it has none, or cannot be reached.
    package static func held(at address: GatewayAddress, in session: any ToolSession) async -> ApprovedRules? {
        let answer = try? await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(RulesCalls.held)
        }
        return try? answer.map { try ApprovedRules(JSONBody(answer: $0.body, RulesCalls.held)) }
    }

    /// The body of `POST /rules`.
    package var json: [UInt8] { json(beside: []) }

    /// The same, with each approver's first resumption.
    package func json(beside resumptions: [SignedText]) -> [UInt8] {
        var object = JSONObject()
        object.write(RulesCalls.document, String(decoding: rules.bytes, as: UTF8.self))
        object.write(RulesCalls.approvals, approvals) { object, approval in
            approval.write(to: &object)
            guard let resumption = resumptions.first(where: { $0.member == approval.memberAlias }) else { return }
            object.write(RulesCalls.resumptionBesideApproval) { resumption.write(to: &$0) }
        }
        return object.finished()
    }

    /// Adds the approvals of another copy of the same text.
    package mutating func add(_ other: ApprovedRules) {
        guard other.rules.hash == rules.hash else { return }
        approvals += other.approvals.filter { !approvals.contains($0) }
    }

    /// Whether enough of these members have approved.
    package func isComplete(under manifest: CheckedManifest) -> Bool {
        rules.valid(approvals, under: manifest).count >= manifest.manifestSet.threshold
    }

    /// The same rules with only the valid approvals of these members.
    package func checked(under manifest: CheckedManifest) -> ApprovedRules {
        ApprovedRules(rules, approvals: rules.valid(approvals, under: manifest))
    }
}

/// Why the rules that a gateway reports cannot be used.
package enum HeldRulesFlaw: Error {
    /// The enclave has no rules.
    case missing
    /// Too few of the user's members have approved them.
    case unapproved
    case ofAnotherQuorum
}

extension SigningRules {
    /// Reads the response of `GET /rules`.
    ///
    /// - Parameter manifest: nil to verify nothing.
    package static func held(
        in answer: [UInt8], under manifest: CheckedManifest?
    ) throws(HeldRulesFlaw) -> SigningRules {
        guard let body = try? JSONBody(answer: answer, RulesCalls.held) else { throw .unapproved }
        guard body.has(RulesCalls.document) else { throw .missing }
        guard let approved = try? ApprovedRules(body) else { throw .unapproved }
        guard let manifest else { return approved.rules }
        guard approved.isComplete(under: manifest) else { throw .unapproved }
        do {
            try approved.rules.require(
                quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
        } catch {
            throw .ofAnotherQuorum
        }
        return approved.rules
    }
}

extension SigningRules {
    /// One approval of these very rules for each member who has given one.
    package func valid(_ approvals: [RulesApproval], under manifest: CheckedManifest) -> [RulesApproval] {
        manifest.valid(approvals, ofRules: hash)
    }
}

extension CheckedManifest {
    /// The valid approvals that add up. Of a member's approvals, the one that lifts the highest void version counts.
    package func valid(_ approvals: [RulesApproval], ofRules hash: [UInt8]) -> [RulesApproval] {
        let ordered = approvals.sorted { $0.liftsFreeze ?? .max > $1.liftsFreeze ?? .max }
        let verified = manifestSet.people.flatMap { alias, key in
            ordered.filter {
                $0.memberAlias == alias && (try? key.verify($0.signed.signature, of: $0.message(forHash: hash))) != nil
            }
        }
        return verified.addingUp(toward: manifestSet.threshold)
    }
}
