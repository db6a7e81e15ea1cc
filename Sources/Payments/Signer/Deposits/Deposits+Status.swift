// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import NodeCache
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

// What the journal and the last rounds show. Nothing here waits for a node or the gateway.

extension Deposits {
    private static let longestSilence = Duration.seconds(600)

    func status() async throws -> WatchStatus { try await status(counting: [.received, .held, .credited]) }

    /// It leaves out the counts of held and credited deposits, which can stay by the thousand for years.
    func statusForGauges() async throws -> WatchStatus { try await status(counting: [.received]) }

    private func status(counting states: [BookedDeposit.State]) async throws -> WatchStatus {
        _ = try journal.requireTerm()
        let (stored, watch) = (try await journal.read { try $0.watch() }, wallets.knownWatch)
        var status = WatchStatus {
            $0.seedType = watch?.seedType ?? stored?.seedType ?? ""
            $0.since = wallets.options.since.rfc3339
            $0.highest = stored?.highest ?? 0
            $0.lastHeard = stored?.heardAt?.rfc3339
        }
        if let stored, let watch { status.warning = warning(about: stored, watchingSince: watch.began) }
        for (part, scan) in try await scans(in: watch) {
            let own = try await self.status(of: part, scan, counting: states)
            status.chains.append(await part.sweeps.completing(own))
        }
        return status
    }

    private func warning(about stored: StoredWatch, watchingSince start: Moment) -> String? {
        if let heard = stored.heard, heard < stored.highestFunded {
            return "The backend's highest number is \(heard), but customer \(stored.highestFunded) has made a deposit. "
                + "The backend may have been restored, and must not give out those numbers again."
        }
        let usesNumbers = wallets.options.file == nil || stored.highest > 0
        let times = [start, stored.heardAt ?? start]
        guard usesNumbers, times.allSatisfy({ clock.now.hasReached($0.adding(Self.longestSilence)) }) else {
            return nil
        }
        return "The backend hasn't sent its highest number for 10 minutes, so new addresses may not be watched."
    }

    /// One for each chain that has a deposit rule or may have one, or still has unswept deposits.
    func scans(in watch: WatchedWallets.Watch?) async throws -> [(part: Part, scan: ReportedScan)] {
        let (highest, fileCount) = (watch?.highest ?? 0, Int64(wallets.options.unnumberedCount))
        return try await journal.read { [parts] records in
            try parts.compactMap { part in
                guard let name = part.name else { return (part, ReportedScan()) }
                let (rules, position) = (
                    part.chain.facts.rules, try records.scan(of: name).map(ScanPosition.init(stored:))
                )
                if let rules, rules.tokens.isEmpty, rules.flaws.isEmpty, try !records.hasUnfinishedDeposits(on: name) {
                    return nil
                }
                let counts = (rules?.tokens ?? []).map { position?.tokens[$0.contract.bytes]?.readCount ?? 0 }
                let scan = try ReportedScan {
                    $0.chainWord = name.word
                    $0.block = position?.last.number
                    $0.blockTime = position.map { Moment(milliseconds: $0.last.time).rfc3339 }
                    $0.addressCount = max(try records.countOfWallets(on: name.network), highest + fileCount)
                    $0.readCount = Int64(counts.min() ?? 0)
                }
                return (part, scan)
            }
        }
    }

    private func status(
        of part: Part, _ scan: ReportedScan, counting states: [BookedDeposit.State]
    ) async throws -> ChainStatus {
        let (facts, underived) = (part.chain.facts, await derivation.problem)
        var status = ChainStatus()
        status.scan = scan
        status.problem = facts.problem ?? underived
        status.hasChangedBlock = facts.hasChangedBlock
        guard let name = part.name else { return status }
        if facts.rules?.tokens.isEmpty == true, status.problem == nil {
            status.problem = SignerError.noDepositRule(on: "\(name)").sentence + " Its deposits stay unswept."
        }
        let tokens = facts.rules?.tokens.map(\.contract) ?? []
        let (tallies, count, troubled) = try await journal.read { records in
            let unexplained = try records.unexplainedHoldings(of: tokens, on: name, limit: 100)
            let wallets = try records.wallets(on: name.network, at: unexplained.first.map(\.address.bytes))
            var tallies: [BookedDeposit.State: DepositTally] = [:]
            for state in states { tallies[state] = try records.tally(of: state, on: name) }
            return (tallies, unexplained.count, wallets)
        }
        status.unverifiedCount = Int64(wallets.forgeries.count(on: name))
        status.uncreditedCount = tallies[.received]?.count ?? 0
        status.oldestUncredited = tallies[.received]?.since?.rfc3339
        status.heldCount = tallies[.held]?.count ?? 0
        status.unsweptCount = tallies[.credited]?.count ?? 0
        status.unexplainedCount = count
        status.unexplainedWallets = troubled.map { String(decoding: $0.data, as: UTF8.self) }
        return status
    }
}
