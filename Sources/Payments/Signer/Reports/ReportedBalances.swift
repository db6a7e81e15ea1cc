// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import NodeAccess
import Rules
import SignerAPI
import TextFormats
import Timing

extension PaymentTerms {
    /// The field `balances` of a report. Each chain's first address comes before any second one.
    ///
    /// - Parameter spacing: the pause before each balance, which leaves a limited node's calls to payments.
    func reportedBalances(beside recent: RecentPayments, spacing: Duration) async throws -> [WrittenJSON] {
        let rules = try await self.rules.recentOrLast()
        let accounts = payments.chains.flatMap { chain in
            chain.context.payers.enumerated().map { (place: $0.offset, payer: $0.element, nodes: chain.context.nodes) }
        }
        var balances: [Balance] = []
        var unavailable: Set<ChainName> = []
        for (_, payer, nodes) in accounts.sorted(by: { $0.place < $1.place }) {
            guard let chain = nodes.expectedChain else { continue }
            for asset in self.rules.names(on: chain, in: rules).heldAssets where balances.count < ReportCalls.mostAssets
            {
                var amount: Amount?
                if !unavailable.contains(chain) {
                    try await payments.clock.pause(for: spacing)
                    do throws(SignerError) {
                        amount = try await nodes.balance(of: asset, heldBy: payer.address)
                    } catch {
                        if error.isOf(.nodeUnavailable) { unavailable.insert(chain) }
                    }
                }
                let inFlight = recent.amountInFlight(of: asset.symbol, from: "\(payer.address)", on: chain.word)
                balances.append(
                    Balance(
                        wallet: payer.walletName(in: rules), chain: chain, address: payer.address, asset: asset,
                        amount: amount.map { .success($0) } ?? .failure(.unreadBalance),
                        inFlight: inFlight?.amount(decimals: asset.decimals)))
            }
        }
        let fields = Fields(ReportCalls.BalanceKeys.keys).names
        return balances.map { .object($0.reported.json.reportMembers(named: fields)) }
    }
}

extension SignerError {
    /// The real error names the node, which a report's readers shouldn't learn.
    fileprivate static let unreadBalance = SignerError(
        .nodeUnavailable, "The signer's node didn't report this balance. For the cause, run renclave balance.")
}
