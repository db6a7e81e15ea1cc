// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Intent
import Networks
package import Rules
import Session

extension Payer {
    func walletName(in rules: SigningRules) -> String? {
        wallet.name?.text ?? rules.namedWallets.first { $0.isSame(as: wallet) }?.name?.text
    }
}

extension PaymentTerms {
    /// Those of the signer's own addresses.
    func balances(where isWanted: (Currency) -> Bool = { _ in true }) async throws -> [Balance] {
        let rules = try await self.rules.recentOrLast()
        var balances: [Balance] = []
        for (chain, payer) in payments.accounts {
            let nodes = chain.context.nodes
            let name = try await nodes.name()
            let inFlight = try await payments.journal.read { try $0.amountsInFlight(from: payer.address, on: name) }
            let wallet = payer.walletName(in: rules)
            balances += await nodes.balances(
                of: payer.address, named: wallet, self.rules.names(on: name, in: rules), inFlight: inFlight,
                where: isWanted)
        }
        return balances
    }
}

extension ChainReader {
    /// Those of every wallet that the rules name, at its first address.
    ///
    /// - Parameter journal: tells what is in flight.
    package func balances(
        under rules: SigningRules, provenBy client: WalletClient, journal: JournalReader?
    ) async throws -> [Balance] {
        let chain: ChainName
        do { chain = try await name() } catch { throw CommandFailure.failed(error.sentence) }
        let names = ChainNames(rules.names, on: chain)
        var balances: [Balance] = []
        for wallet in rules.namedWallets where wallet.hasKeys(for: network) {
            guard let address = chain.address(written: try await client.firstAddress(of: wallet, on: network)) else {
                throw CommandFailure.forged
            }
            let inFlight = try journal?.reading { try $0.amountsInFlight(from: address, on: chain) }
            balances += await nodes.balances(
                of: address, named: wallet.name?.text, names, inFlight: inFlight, patience: patience)
        }
        return balances
    }
}

/// Keeps the metric of `--low-balance` up to date. It has its own loop, so that a slow node delays no scrape.
struct BalanceWatch: Sendable {
    private static let interval = Duration.seconds(30)
    private static let metric = "renclave_signer_balance_low"
    private static let help = "1 while an address has less than --low-balance, or its balance cannot be read."

    let limits: [TypedAmount]
    let terms: PaymentTerms
    let monitor: Monitor

    /// Runs until its task is cancelled.
    func run() async {
        while !limits.isEmpty, !Task.isCancelled {
            for limit in limits { await measure(limit) }
            try? await Task.sleep(for: Self.interval)
        }
    }

    private func measure(_ limit: TypedAmount) async {
        let words = limit.text.split(separator: " ").map(String.init)
        let (number, symbol) = (words[0], words[1])
        let balances = (try? await terms.balances { $0.symbol == symbol }) ?? []
        // This series also reports a symbol that the rules don't have, which would otherwise never be low.
        monitor.set(Self.metric, ("asset", symbol), to: balances.isEmpty ? 1 : 0, help: Self.help)
        for balance in balances {
            let free = (try? balance.amount.get())?.reduced(by: balance.inFlight ?? .zero)
            var isLow = true
            if let free, let least = Amount(number, decimals: balance.asset.decimals) { isLow = free < least }
            monitor.set(
                Self.metric, ("asset", symbol), ("chain", balance.chain.word), ("address", "\(balance.address)"),
                to: isLow ? 1 : 0, help: Self.help)
        }
    }
}
