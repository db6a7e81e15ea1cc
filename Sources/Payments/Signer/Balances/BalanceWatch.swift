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
import Synchronization
import Timing

extension Payer {
    func walletName(in rules: SigningRules) -> String? {
        wallet.name?.text ?? rules.namedWallets.first { $0.isSame(as: wallet) }?.name?.text
    }
}

extension PaymentTerms {
    /// Those of the signer's own addresses.
    func balances(where isWanted: @escaping @Sendable (Currency) -> Bool = { _ in true }) async throws -> [Balance] {
        let rules = try await self.rules.recentOrLast()
        let found = try await payments.accounts.concurrentMap { account -> [Balance] in
            let (nodes, payer) = (account.chain.context.nodes, account.payer)
            let name = try await nodes.name()
            let inFlight = try await payments.journal.read { try $0.amountsInFlight(from: payer.address, on: name) }
            return await nodes.balances(
                of: payer.address, named: payer.walletName(in: rules), self.rules.names(on: name, in: rules),
                inFlight: inFlight, patience: .never(on: payments.clock), where: isWanted)
        }
        return Array(found.joined())
    }
}

extension ChainReader {
    /// How many wallets are read with one reading of the journal.
    private static let pageSize = 200
    /// After so many deposit wallets in a row without any balance, the node counts as down.
    private static let mostFailures = 8
    /// How many addresses a search asks about before it looks whether it can stop.
    private static let searchedAtOnce = 16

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
        // Otherwise, each of the first wallets would ask the node for its chain. A failure shows in the balances.
        _ = try? await nodes.chain()
        let failures = Mutex<[SignerError]>([])
        var balances: [Balance] = []
        for start in stride(from: 0, to: wallets.count, by: Self.pageSize) {
            let inFlight = try journal?.reading { try $0.amountsInFlight(on: chain) }
            let page = try await wallets.indices[start...].prefix(Self.pageSize).concurrentMap(
                progress: { progress(start + $0, wallets.count) },
                { place -> [Balance] in
                    // A node that hangs would cost its time limit for each of the remaining wallets.
                    if let error = failures.withLock({ $0.count < Self.mostFailures ? nil : $0.first }) {
                        throw CommandFailure.failed(
                            error.sentence, hint: "Run the command again, or add another --node.")
                    }
                    let found = try await self.balances(of: wallets[place], names, provenBy: client, inFlight: inFlight)
                    let error = place < named.count ? nil : Self.failure(ofAll: found)
                    failures.withLock { inRow in
                        if let error { inRow.append(error) } else { inRow = [] }
                    }
                    return found
                })
            balances += page.joined()
        }
        return balances
    }

    /// Whether any of these addresses has a history on the chain. It doesn't look at their balances.
    package func hasHistory(ofAny addresses: [String]) async throws -> Bool {
        let chain: ChainName
        do { chain = try await name() } catch { throw CommandFailure.failed(error.sentence) }
        for page in addresses.pages(of: Self.searchedAtOnce) {
            let found = try await page.concurrentMap { text -> Bool in
                guard let address = chain.address(written: text) else { throw CommandFailure.forged }
                do {
                    return try await patience.retrying { try await nodes.wasUsed(address, for: []) }
                } catch {
                    throw CommandFailure.failed(SignerError(error).sentence, hint: "Run the command again.")
                }
            }
            if found.contains(true) { return true }
        }
        return false
    }

    /// nil if any of them was read.
    private static func failure(ofAll balances: [Balance]) -> SignerError? {
        guard case .failure(let error) = balances.first?.amount else { return nil }
        return balances.allSatisfy { (try? $0.amount.get()) == nil } ? error : nil
    }

    private func balances(
        of wallet: WalletSource, _ names: ChainNames, provenBy client: WalletClient,
        inFlight: [Address: AmountsInFlight]?
    ) async throws -> [Balance] {
        let text = try await client.firstAddress(of: wallet, on: network)
        guard let address = names.chain.address(written: text) else { throw CommandFailure.forged }
        var found = await nodes.balances(
            of: address, named: wallet.name?.text, names, inFlight: inFlight.map { $0[address] ?? [:] },
            patience: patience)
        for each in found.indices where wallet.name == nil { found[each].origin = wallet.origin }
        return found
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
