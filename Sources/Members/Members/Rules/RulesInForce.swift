// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
package import Quorum
package import Rules
package import Session
import TextFormats

extension GatewayClient {
    /// The rules in force. They say which wallet has a name, so a gateway must not choose them, or an earlier version.
    ///
    /// - Parameter manifest: nil to verify nothing.
    package func rulesInForce(
        under manifest: CheckedManifest?, in session: any ToolSession
    ) async throws(CommandFailure) -> SigningRules {
        let answer = try await call(RulesCalls.held)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        let rules: SigningRules
        do {
            rules = try SigningRules.held(in: answer.body, under: manifest)
        } catch {
            throw CommandFailure(error)
        }
        // Otherwise one instance that never gets new rules could prove a name's earlier wallet for ever.
        try CommandFailure.explaining { try rules.requireValid(at: Moment.now.milliseconds) }
        guard let manifest else { return rules }
        let runs = try await runs(of: manifest.quorumKey).map(\.status)
        let seen = try RulesMemory(quorumKey: rules.quorumKey, in: session).highestInForce
        if let objection = RulesActivity(of: rules.mark, runs: runs, seen: seen).objection {
            throw .failed(
                "The gateway has version \(rules.version) of the rules, but \(objection).",
                hint:
                    "Ask a member to run renclave rules load. If different rules are active, do not trust this gateway."
            )
        }
        return rules
    }
}

extension CommandFailure {
    fileprivate init(_ flaw: HeldRulesFlaw) {
        self =
            switch flaw {
            case .missing:
                .failed(
                    "The enclave is locked or has no approved rules yet, so the wallet's name can't be looked up.",
                    hint: "Run renclave status. Members must unlock the enclave, or approve and load the rules.")
            case .unapproved:
                .failed(
                    "The gateway's rules haven't been approved by the members in your quorum file.",
                    hint: "If the members have changed, use the new quorum file. Otherwise, do not trust this gateway.")
            case .ofAnotherQuorum:
                .failed(
                    "The gateway's rules belong to a different quorum.",
                    hint: "Check that --url points to the right gateway.")
            }
    }
}
