// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import InboxLists
import SignedOperations

/// The recipients of the payments in some lines of an audit log.
struct RecipientIndex: Sendable {
    /// They take 1 MiB.
    static let mostRecipients = 98_000

    private let capacity: Int
    /// `Hasher` has a random key for each process, so no one can choose an address that passes for another.
    private var hashes: Set<Int> = []
    private var hasOverflowed = false

    init(capacity: Int = Self.mostRecipients) { self.capacity = capacity }

    /// A payment of nothing doesn't count, because no budget limits those.
    mutating func add(line: ArraySlice<UInt8>) {
        let part = EntryHead(line).flatMap { LoggedEntry.Part(rawValue: $0.kind) }
        guard part == .signature || part == .actions, let entry = LoggedEntry(line: Array(line)) else { return }
        for movement in entry.movements where movement.action == .pay && movement.units != "0" {
            for address in [movement.recipient, movement.owner].compactMap(\.self) { add(address) }
        }
    }

    mutating func add(_ address: String) {
        let hash = Self.hash(of: address)
        if hashes.count < capacity {
            hashes.insert(hash)
        } else if !hashes.contains(hash) {
            hasOverflowed = true
        }
    }

    /// nil if one of a recipient's addresses was paid.
    ///
    /// - Parameter isComplete: whether every line was added.
    func history(of addresses: [String], isComplete: Bool) -> InboxEntry.RecipientHistory? {
        if addresses.contains(where: { hashes.contains(Self.hash(of: $0)) }) { return nil }
        return isComplete && !hasOverflowed ? .neverPaid : .unknown
    }

    private static func hash(of address: String) -> Int {
        (address.hasPrefix("0x") ? address.lowercased() : address).hashValue
    }
}

/// Tells approvers whom the audit log's files and the copies of peers' logs have never paid. It reads them only while
/// a payment is waiting, so that other signatures cost nothing more, and continues where it has stopped.
///
/// As an actor, it blocks at most one thread on the disk.
actor PaidRecipients {
    /// The most that a client waits for.
    private static let bytesPerTurn = 4 << 20
    /// The longest that a notice, and all those behind it, wait for a long log.
    private static let patience = Duration.seconds(10)
    private static let lineFeed = UInt8(ascii: "\n")

    private let file: AuditFile?
    private var index = RecipientIndex()
    /// How far each file was read.
    private var places: [[String]: Int] = [:]
    private var isBehind = false
    private let backlog = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(_ file: AuditFile?) { self.file = file }

    /// The entries with the history of their recipients. Without an audit log, there is none.
    ///
    /// - Parameter isPatient: whether to wait for a long log, unless someone has already given up on it.
    func addingHistory(to entries: [InboxEntry], isPatient: Bool) async -> [InboxEntry] {
        guard file != nil, entries.contains(where: { $0.state == .waiting }) else { return entries }
        if isPatient, !isBehind { await catchUp(until: .now + Self.patience) }
        let progress = read()
        isBehind = progress == .behind
        if isBehind { backlog.continuation.yield() }
        return entries.map { entry in
            guard entry.state == .waiting, let payment = PlainPayment(entry.text) else { return entry }
            var entry = entry
            entry.recipientHistory = index.history(of: payment.addresses, isComplete: progress == .complete)
            return entry
        }
    }

    /// Reads what a client hasn't waited for, until it's cancelled.
    func run() async {
        for await _ in backlog.stream {
            await catchUp(until: nil)
            isBehind = false
        }
    }

    private enum Progress: Comparable {
        case complete, unreadable, behind
    }

    private func catchUp(until deadline: ContinuousClock.Instant?) async {
        while !Task.isCancelled, read() == .behind {
            if let deadline, deadline <= .now { return }
            await Task.yield()
        }
    }

    private func read() -> Progress {
        guard let file else { return .unreadable }
        var room = Self.bytesPerTurn
        let own = LogFile.each(of: file) { log, _ in self.read(log, within: &room) }
        var progress = own.max() ?? .unreadable
        for log in LogFile.copies(beside: file).joined() { progress = max(progress, read(log, within: &room)) }
        return progress
    }

    private func read(_ log: LogFile, within room: inout Int) -> Progress {
        // The system can give a new file the number of one that was archived.
        let key = [log.identifier, log.head]
        while case let place = places[key, default: 0], place < log.size {
            guard room > 0 else { return .behind }
            let page = log.page(from: place, to: log.size)
            guard !page.isEmpty else { return .unreadable }
            // The last line is still being written.
            if page.last != Self.lineFeed, place + page.count == log.size { break }
            for line in page.split(separator: Self.lineFeed) { index.add(line: line) }
            places[key] = place + page.count
            room -= page.count
        }
        return .complete
    }
}
