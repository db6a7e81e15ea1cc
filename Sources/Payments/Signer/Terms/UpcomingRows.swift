// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import PaymentEngine
import SignerAPI
import Synchronization
import Timing

/// An announced row in the terms of its chain.
struct ResolvedRow: Sendable {
    let id: PaymentID
    let named: NamedTransfer
    let summary: PaymentSummary
    let transfer: any ResolvedTransfer
}

/// Remembers the rows that clients have announced, so that the signer can ask a node about them before they arrive.
///
/// It pays nothing, and only saves time. What was resolved for a row counts only if the row arrives with those terms.
final class UpcomingRows: Sendable {
    /// The rows of one list that have the same chain and sender, in their order.
    private final class Run: Sendable {
        let rows: [AnnouncedRow]
        let page = Mutex<Page?>(nil)

        init(_ rows: [AnnouncedRow]) { self.rows = rows }
    }

    /// The rows that were resolved together.
    private struct Page: Sendable {
        let time: Instant
        let payer: Address
        let places: Range<Int>
        /// By their places, without those that are invalid.
        var rows: [Int: ResolvedRow] = [:]
    }

    private typealias Place = (run: Run, index: Int)

    /// With two token accounts each, so many recipients fit into one call of a Solana node.
    static let pageSize = 32
    private static let pageLifetime = Duration.seconds(10)
    private static let mostLists = 8

    /// The oldest first, each with the places of its IDs.
    private let lists = Mutex<[(name: String, places: [String: Place])]>([])

    func announce(_ list: AnnouncedList) {
        var places: [String: Place] = [:]
        for rows in Dictionary(grouping: list.payments, by: { [$0.chain, $0.from ?? ""] }).values {
            let run = Run(rows)
            for (index, row) in rows.enumerated() { places[PaymentID(row.id).text] = (run, index) }
        }
        lists.withLock { [places] lists in
            lists.removeAll { $0.name == list.list }
            if !places.isEmpty { lists.append((list.list, places)) }
            if lists.count > Self.mostLists { lists.removeFirst() }
        }
    }

    /// Resolves a payment that has arrived.
    ///
    /// - Returns: also the next rows of its list from the same address, if they were announced.
    func accept(
        _ named: NamedTransfer, of written: WrittenPayment, from payer: Payer, on chain: any PayingChain,
        _ names: ChainNames
    ) async throws -> (transfer: any ResolvedTransfer, following: [ResolvedRow]) {
        let place = lists.withLock { lists in lists.first { $0.name == written.list }?.places[written.id.text] }
        let (known, now) = (place?.run.page.withLock { $0 }, chain.context.clock.instant)
        // Rows that arrive in another order must not each resolve a page.
        guard let (run, index) = place, index >= known?.places.lowerBound ?? 0 else {
            return (try await chain.accept(named, from: payer, before: []).transfer, [])
        }
        let next = index + 1..<min(index + 1 + EngineSettings.mostOverlapping, run.rows.count)
        if let known, now - known.time < Self.pageLifetime, known.payer == payer.address,
            next.upperBound <= known.places.upperBound, let row = known.rows[index], row.named == named
        {
            return (row.transfer, next.compactMap { known.rows[$0] })
        }
        var page = Page(time: now, payer: payer.address, places: index..<min(index + Self.pageSize, run.rows.count))
        let later = page.places.dropFirst().compactMap { index in
            names.transfer(of: run.rows[index]).map { (index: index, named: $0) }
        }
        let accepted = try await chain.accept(named, from: payer, before: later.map { $0.named })
        for (row, transfer) in zip(later, accepted.later) {
            guard let transfer else { continue }
            page.rows[row.index] = ResolvedRow(
                id: PaymentID(run.rows[row.index].id), named: row.named, summary: row.named.summary, transfer: transfer)
        }
        run.page.withLock { [page] in $0 = page }
        return (accepted.transfer, next.compactMap { page.rows[$0] })
    }
}

extension ChainNames {
    /// nil if it has no recipient or is invalid. Its client gets the error once it sends the row.
    fileprivate func transfer(of row: AnnouncedRow) -> NamedTransfer? {
        guard let to = row.to else { return nil }
        return try? transfer(to: JSONNode(text: to, named: "to"), amount: JSONNode(text: row.amount, named: "amount"))
    }
}
