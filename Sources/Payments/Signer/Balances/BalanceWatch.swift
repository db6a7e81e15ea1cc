// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import GatewayAccess
import Intent
import Networks
import NodeAccess
package import PaymentJournal
import PaymentLists
package import Rules
import Session
import SignerAPI
import Timing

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
                patience: .never(on: payments.clock), where: isWanted)
        }
        return balances
    }
}

extension ChainReader {
    /// How many wallets are read at a time, and how many with one reading of the journal.
    private static let width = 8
    private static let pageSize = 200

    /// Those of every wallet that the rules name and of the deposit wallets, each at its first address.
    ///
    /// - Parameters:
    ///   - journal: tells what is in flight.
    ///   - progress: gets how many wallets have been read, and how many there are.
    package func balances(
        under rules: SigningRules, deposits: [WalletSource], provenBy client: WalletClient, journal: JournalReader?,
        progress: (Int, Int) -> Void
    ) async throws -> [Balance] {
        let chain: ChainName
        do { chain = try await name() } catch { throw CommandFailure.failed(error.sentence) }
        let names = ChainNames(rules.names, on: chain)
        let named = rules.namedWallets.filter { $0.hasKeys(for: network) }
        let wallets = named + deposits.filter { deposit in !named.contains { $0.isSame(as: deposit) } }
        var balances: [Balance] = []
        var inFlight: [Address: AmountsInFlight]?
        for start in stride(from: 0, to: wallets.count, by: Self.width) {
            if start.isMultiple(of: Self.pageSize) {
                inFlight = try journal?.reading { try $0.amountsInFlight(on: chain) }
            }
            let some = wallets[start...].prefix(Self.width)
            let found = try await self.balances(of: some, names, provenBy: client, inFlight: inFlight)
            // A node that hangs would cost its time limit for each of the remaining wallets.
            if start >= named.count, case .failure(let error) = found.first?.amount,
                found.allSatisfy({ (try? $0.amount.get()) == nil }), some.endIndex < wallets.count
            {
                throw CommandFailure.failed(error.sentence, hint: "Run the command again, or add another --node.")
            }
            balances += found
            progress(some.endIndex, wallets.count)
        }
        return balances
    }

    /// Whether any of these addresses has a history on the chain. It doesn't look at their balances.
    package func hasHistory(ofAny addresses: [String]) async throws -> Bool {
        let chain: ChainName
        do { chain = try await name() } catch { throw CommandFailure.failed(error.sentence) }
        for text in addresses {
            guard let address = chain.address(written: text) else { throw CommandFailure.forged }
            do {
                if try await patience.retrying({ try await nodes.wasUsed(address, for: []) }) { return true }
            } catch {
                throw CommandFailure.failed(SignerError(error).sentence, hint: "Run the command again.")
            }
        }
        return false
    }

    private func balances(
        of wallets: ArraySlice<WalletSource>, _ names: ChainNames, provenBy client: WalletClient,
        inFlight: [Address: AmountsInFlight]?
    ) async throws -> [Balance] {
        try await withThrowingTaskGroup(of: (Int, [Balance]).self) { group in
            for (place, wallet) in wallets.enumerated() {
                group.addTask {
                    let text = try await client.firstAddress(of: wallet, on: network)
                    guard let address = names.chain.address(written: text) else { throw CommandFailure.forged }
                    var found = await nodes.balances(
                        of: address, named: wallet.name?.text, names, inFlight: inFlight.map { $0[address] ?? [:] },
                        patience: patience)
                    for each in found.indices where wallet.name == nil { found[each].origin = wallet.origin }
                    return (place, found)
                }
            }
            var all = [[Balance]](repeating: [], count: wallets.count)
            for try await (place, found) in group { all[place] = found }
            return all.flatMap(\.self)
        }
    }
}

/// Keeps the metric of `--low-balance` up to date. It has its own timer, so that a slow node delays no scrape.
struct BalanceWatch: Sendable {
    private static let metric = "renclave_signer_balance_low"
    private static let help = "1 while an address has less than --low-balance, or its balance cannot be read."

    let limits: [TypedAmount]
    let terms: PaymentTerms
    let monitor: Monitor

    var timers: [SignerTimer] {
        limits.isEmpty ? [] : [TimerName.lowBalances.timer { for limit in limits { await measure(limit) } }]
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
