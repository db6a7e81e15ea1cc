// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
package import Intent
import Members
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// The point about fee budgets.
extension Examination {
    /// The highest fee of a payment in a token at today's prices, in wei; nil if the chain has no node.
    package typealias FeeLookup = (_ token: Address, _ chainID: Amount) async throws -> Amount?

    private static let fewestPaymentsPerDay = 10

    /// How many token payments the fee budgets cover on EVM chains; nil if the active rules have no such budget.
    package func fees(by highestFee: FeeLookup) async -> Finding? {
        // The point "rules" reports why they can't be read.
        guard enclave?.rulesValidUntil != nil, let held = try? await heldRules() else { return nil }
        let budgets = held.rules.tokenFeeBudgets
        guard !budgets.isEmpty else { return nil }
        var sentences: [String] = []
        var unpriced: Set<String> = []
        var tooSmall: Budget?
        for each in budgets {
            let fee: Amount?
            do {
                fee = try await highestFee(each.contract, each.chainID)
            } catch {
                // People share this report, and a node's error can repeat their key.
                return .unchecked(
                    "No node could estimate the fee of \(each.symbol) on \(each.chainName).",
                    cure: "Run: renclave doctor --nodes")
            }
            guard let fee else {
                unpriced.insert(each.chainName)
                continue
            }
            let count = each.paymentsPerDay(atFee: fee)
            if let count, count < Self.fewestPaymentsPerDay { tooSmall = each.budget }
            sentences.append(Self.sentence(about: each, covering: count))
        }
        let chains = unpriced.sorted().joined(separator: ", ")
        let hint = "To see how many payments a day the fee budget covers on \(chains), put a node in RENCLAVE_NODE."
        guard !sentences.isEmpty else { return .notApplicable(hint) }
        let text = (sentences + (unpriced.isEmpty ? [] : [hint])).joined(separator: " ")
        guard let tooSmall else { return Finding.ok(text).reported() }
        let command = "renclave rules budget AMOUNT \(tooSmall.identity.symbol) --name \(tooSmall.name.shellWord)"
        return Finding.warning(text, cure: "Have a member run: \(command)").reported()
    }

    private static func sentence(about each: TokenFeeBudget, covering count: Int?) -> String {
        let number = count.map { "up to about \(String($0).withThousands)" } ?? "any number of"
        let sharing = each.countsCoinPayments ? " It also counts payments of the coin, such as top-ups." : ""
        return "At today's prices, \(each.budget.name.quoted) (\(each.budget.words)) covers the fees of \(number) "
            + "\(each.symbol) payments a day on \(each.chainName).\(sharing)"
    }
}
