// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import PaymentJournal
import SignerAPI

/// Reads the transfers of all watched addresses on a chain with events. It's valid for one term.
struct EventReading: Sendable {
    typealias Round = DepositChain.Round

    /// What follows a position.
    enum Outcome: Sendable {
        /// The node has pruned the blocks, or keeps failing to serve them.
        case startOver
        case halt(at: Int64)
        /// A holding without transfers had more than the node returns.
        case read(through: FinalBlock, [TokenHolding: [HoldingTransfer]])
    }

    /// A final block's hash changes only if the node is wrong, and each comparison costs a call.
    private static let readingsPerComparison = 10
    private static let rowsInPage = 1000
    private static let mostFailures = 5

    private let journal: Journal
    /// Whether blocks count as final by their depth, so that any round can meet a reorg.
    private let hasDepth: Bool
    private var recipients = AddressFilter()
    private var recipientCount = 0
    private var holders = FundedAddresses()
    /// Since the hashes were last found unchanged; nil before that, and after a change.
    private var readings: Int?
    /// In a row.
    private var failures = 0

    init(journal: Journal, hasDepth: Bool) {
        self.journal = journal
        self.hasDepth = hasDepth
    }

    /// Adds the new wallets to the filter, and looks up whether the changed addresses hold money.
    mutating func load(wallets count: Int, changed: Set<[UInt8]>, in round: Round) async throws {
        holders.note(changed: changed)
        let chain = round.rules.chain
        while recipientCount < count {
            let positions = Int64(recipientCount)..<Int64(min(recipientCount + Self.rowsInPage, count))
            for wallet in try await journal.read({ try $0.wallets(on: chain.network, positions: positions) }) {
                recipients.append(wallet.address)
            }
            recipientCount = Int(positions.upperBound)
        }
        try await holders.update(for: round.rules.tokens.map(\.contract), on: chain) { [journal] query in
            try await journal.read(query)
        }
    }

    /// Reads a bounded part of the blocks up to the round's final one.
    ///
    /// Providers refuse old blocks in words of their own, and one block can be too much for them. So blocks that keep
    /// failing while the newest can be read are left to the balances.
    mutating func read(after position: ScanPosition, in round: Round) async throws(SignerError) -> Outcome {
        do {
            let outcome = try await readOn(after: position, in: round)
            failures = 0
            return outcome
        } catch {
            failures += 1
            let newest = round.final.number
            guard failures >= Self.mostFailures, position.last.number < newest - 1,
                case .success = await transfers(after: newest - 1, through: newest, in: round)
            else { throw error }
            failures = 0
            return .startOver
        }
    }

    private func transfers(after first: Int64, through last: Int64, in round: Round) async -> ChainReading<TransferScan>
    {
        await round.source.transfers(
            of: round.rules.tokens.map(\.contract), to: recipients, from: holders.addresses.filter, after: first,
            through: last)
    }

    private mutating func readOn(after position: ScanPosition, in round: Round) async throws(SignerError) -> Outcome {
        let (last, final) = (position.last.mark, round.final)
        let isDue = hasDepth || readings.map { $0 >= Self.readingsPerComparison } ?? true
        // The anchor stands for the last block, except at a term's start.
        let asksForLast = hasDepth || readings == nil || final.number <= last.block
        let onNode = asksForLast ? try await Self.lookUp(last, in: round) : .hash(last.hash)
        let step = ScanStep(last: last, lastOnNode: onNode, finalized: final.number)
        if step == .halt { return halt(at: last) }
        if step == .startOver { return .startOver }
        guard onNode != nil else {
            throw SignerError(.nodeUnavailable, "The node's final block is older than the last one that was read.")
        }
        var scan = TransferScan(through: last.block, transfers: [])
        if case .read(let first, let end) = step {
            let reading = await transfers(after: first, through: end, in: round)
            if case .failure(.pruned) = reading { return .startOver }
            scan = try reading.required()
        }
        let events = Self.events(in: scan, under: round.rules)
        // Transfers make their block the next anchor, so this is the last chance to notice a change.
        if isDue || !events.isEmpty {
            let isKnown = asksForLast && position.anchor == last
            if !isKnown, try await Self.hasChanged(position.anchor, in: round) { return halt(at: position.anchor) }
            readings = 0
        }
        if step != .wait { readings? += 1 }
        let end = scan.through == final.number ? final : try await round.source.block(scan.through).required()
        return .read(through: end, events)
    }

    private mutating func halt(at mark: ScanMark) -> Outcome {
        readings = nil
        return .halt(at: mark.block)
    }

    private static func events(in scan: TransferScan, under rules: DepositRules) -> [TokenHolding: [HoldingTransfer]] {
        var events = Dictionary(grouping: scan.transfers, by: \.holding)
        for address in scan.flooded {
            for token in rules.tokens {
                events[TokenHolding(chain: rules.chain, address: address, token: token.contract)] = []
            }
        }
        return events
    }

    private static func hasChanged(_ mark: ScanMark, in round: Round) async throws(SignerError) -> Bool {
        ScanStep(last: mark, lastOnNode: try await lookUp(mark, in: round), finalized: round.final.number) == .halt
    }

    /// nil if the node hasn't reached that block.
    private static func lookUp(_ mark: ScanMark, in round: Round) async throws(SignerError) -> ScanStep.Lookup? {
        guard mark.block < round.final.number else {
            return mark.block == round.final.number ? .hash(round.final.hash) : nil
        }
        let reading = await round.source.block(mark.block)
        if case .failure(.pruned) = reading { return .pruned }
        return .hash(try reading.required().hash)
    }
}
