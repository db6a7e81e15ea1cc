// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Logging
import Networks
import PaymentJournal
import PaymentLists
import Rules
import Session
import SignerAPI
import Timing

/// Derives the watched addresses that no one has asked for, one at a time, and keeps them in the journal.
actor AddressDerivation {
    /// How far one network has come in this term.
    private struct Progress {
        var numbers: Int64 = 0
        var fileRows = 0
    }

    /// The most for one commit.
    private static let batch = 100
    /// While payments are being signed, it takes about a tenth of the time.
    private static let batchBehindPayments = 10
    private static let pauseAfterFailure = Duration.seconds(10)

    private let wallets: WatchedWallets
    private let chains: [DepositChain]
    private var term: Term?
    private var progress: [Network: Progress] = [:]
    private var hasComparedFile = false
    private var failure: String?
    private var flawOfFile: String?

    init(_ wallets: WatchedWallets, for chains: [DepositChain]) {
        self.wallets = wallets
        self.chains = chains
    }

    nonisolated var timer: SignerTimer { TimerName.depositAddresses.pacedTimer { await self.run() } }

    /// Why some addresses aren't watched.
    var problem: String? { failure ?? flawOfFile }

    private var file: [Deposit] { wallets.options.file?.deposits ?? [] }
    private var payments: Payments { wallets.payments }

    /// One chain for each network, because all EVM chains have the same addresses.
    private var networks: [ChainName] {
        var seen: Set<Network> = []
        return chains.compactMap(\.watchedName).filter { seen.insert($0.network).inserted }
    }

    private func run() async -> Duration? {
        guard payments.journal.term != nil, !networks.isEmpty else { return nil }
        do {
            let watch = try await wallets.watch()
            if exchange(&term, with: watch.term) != term { progress = [:] }
            var pause: Duration?
            for chain in networks {
                if let own = try await advance(on: chain, in: watch) { pause = own + (pause ?? .zero) }
            }
            if pause == nil { try await compareFile() }
            failure = nil
            return pause
        } catch {
            let sentence = "Deposit addresses can't be derived. \(SignerError(error).sentence)"
            if exchange(&failure, with: sentence) == nil { warn(sentence) }
            return Self.pauseAfterFailure
        }
    }

    /// - Returns: the pause that its calls require; nil if the network has all its addresses.
    private func advance(on chain: ChainName, in watch: WatchedWallets.Watch) async throws -> Duration? {
        var done = progress[chain.network] ?? Progress()
        let numbers = stride(from: done.numbers + 1, through: watch.highest, by: 1).prefix(Self.batch).map { "\($0)" }
        let wanted = numbers.isEmpty ? file.dropFirst(done.fileRows).prefix(Self.batch).map(\.data) : numbers
        guard !wanted.isEmpty else { return nil }
        let stored = try await payments.journal.read {
            try $0.wallets(on: chain.network, withData: wanted.map { Array($0.utf8) })
        }
        let known = Set(stored.map(\.data))
        let limit = known.count == wanted.count ? nil : try await callsPerSecond()
        let activity = payments.monitor.activity.count
        var derived: [WatchedWallets.Derived] = []
        var (passed, yields) = (0, false)
        for data in wanted {
            if !known.contains(Array(data.utf8)) {
                yields = derived.count >= Self.batchBehindPayments && payments.monitor.activity.count != activity
                if yields || Double(derived.count) >= limit ?? .infinity { break }
                derived.append(try await wallets.derive(data, on: chain, in: watch))
            }
            passed += 1
        }
        try await wallets.store(derived, on: chain.network, in: watch)
        if numbers.isEmpty { done.fileRows += passed } else { done.numbers += Int64(passed) }
        progress[chain.network] = done
        let paced: Duration = limit.map { .seconds(Double(derived.count) / $0) } ?? .zero
        return max(paced, yields ? PaymentMonitor.pauseForPayments : .zero)
    }

    /// Half of the caller's limit, which leaves the rest to payments; nil without a limit.
    private func callsPerSecond() async throws -> Double? {
        let caller = try await wallets.rules.recentOrLast().callers.first { $0.name == payments.caller }
        return caller?.callsPerMinute.map { Double($0) / 120 }
    }

    /// A row whose address isn't that of its seed data names a customer's wallet that isn't watched.
    private func compareFile() async throws {
        guard !hasComparedFile, let list = wallets.options.file, list.hasAddresses else { return }
        var addresses: [[UInt8]: [String]] = [:]
        for chain in networks {
            for page in file.map({ Array($0.data.utf8) }).pages(of: 1000) {
                for each in try await payments.journal.read({ try $0.wallets(on: chain.network, withData: page) }) {
                    addresses[each.data, default: []].append(chain.address(each.address).description)
                }
            }
        }
        hasComparedFile = true
        do {
            _ = try list.confirmation { addresses[Array($0.utf8)] ?? [] }
        } catch {
            let sentence = "Correct --deposits-file, and restart the signer. \(error.sentence)"
            flawOfFile = sentence
            warn(sentence)
        }
    }

    private func warn(_ sentence: String) {
        payments.monitor.logger.warning("some deposit addresses aren't watched", metadata: ["error": "\(sentence)"])
    }
}
