// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Quorum
import RuleAnalysis
package import Rules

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
    package static func held(at address: GatewayAddress, in session: CommandSession) async -> ApprovedRules? {
        let answer = try? await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(RulesCalls.held)
        }
        return try? answer.map { try ApprovedRules(JSONBody(answer: $0.body, RulesCalls.held)) }
    }

    /// The body of `POST /rules`.
    package var json: [UInt8] {
        var object = JSONObject()
        object.write(RulesCalls.document, String(decoding: rules.bytes, as: UTF8.self))
        object.write(RulesCalls.approvals, approvals) { $1.write(to: &$0) }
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
