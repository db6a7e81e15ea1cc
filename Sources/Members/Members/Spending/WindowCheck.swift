// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Contract
import GatewayAPI
import Protocol
import Quorum
import Rules
import Session
import TextFormats
import VerifiedLog

/// Verifies the entries since a time, and counts what they charged. Files may come in any order, and may overlap.
///
/// Entries that follow each other are a *stretch*. Its last signature covers it all, through the hashes. A stretch must
/// begin before the time, begin a log, or continue another one: otherwise entries are missing.
struct WindowCheck {
    private struct Stretch {
        let source: String
        let first: AuditEntry
        var last: AuditEntry
    }

    /// Far more than the restarts and rotations of a month. It bounds what a hostile gateway can cost.
    private static let mostStretches = 10_000

    /// Milliseconds since 1970.
    let since: Int64
    private var trail: GrantTrail
    private let attestation: RunAttestation
    private var spending: LoggedSpending
    /// The hashes of the entries that are counted.
    private var counted: Set<[UInt8]> = []
    private var keys: [[UInt8]: QuorumPublicKey] = [:]
    private var stretches: [Stretch] = []
    private var firstGrantAt: Int64?
    private var damaged: Set<String> = []

    private var source = ""
    private var hasReachedWindow = false
    /// Of the lines before the window, only the last one and the last start are read whole.
    private var earlyLine: [UInt8]?
    private var earlyStart: [UInt8]?

    /// - Parameter window: the longest of the budgets, in milliseconds.
    init(window: Int64, at now: Int64, _ attestation: RunAttestation) {
        spending = LoggedSpending(at: now)
        since = spending.earliestTime(inWindow: window)
        trail = GrantTrail(since: since)
        self.attestation = attestation
    }

    /// Begins a file.
    ///
    /// - Parameter start: a line that comes before those that are read, with the attestation of their run.
    mutating func begin(_ source: String, start: [UInt8]? = nil) {
        self.source = source
        hasReachedWindow = false
        earlyLine = nil
        earlyStart = start
    }

    mutating func take(_ line: [UInt8]) async throws(CommandFailure) {
        if !hasReachedWindow {
            let head = EntryHead(line[...])
            // Damage counts only if no line from before the window follows it.
            guard let head, head.time >= since else {
                earlyLine = line
                if let head, head.isStart { earlyStart = line }
                return
            }
            try await takeEarlyLines()
            hasReachedWindow = true
        }
        try await extend(with: line)
    }

    /// Ends a file.
    mutating func end() async throws(CommandFailure) { try await takeEarlyLines() }

    private mutating func takeEarlyLines() async throws(CommandFailure) {
        if let start = earlyStart.take().flatMap(AuditEntry.init) { await learnKey(from: start) }
        if let line = earlyLine.take() { try await extend(with: line) }
    }

    private mutating func learnKey(from entry: AuditEntry) async {
        guard keys[entry.receipt.run] == nil, let key = await attestation.liveKey(in: entry) else { return }
        keys[key.run] = key
        trail.add(run: key.run)
    }

    private mutating func extend(with line: [UInt8]) async throws(CommandFailure) {
        guard let entry = AuditEntry(line: line) else {
            damaged.insert(source)
            return
        }
        await learnKey(from: entry)
        if let open = stretches.last, open.source == source, entry.follows(open.last.receipt) {
            stretches[stretches.count - 1].last = entry
        } else {
            guard stretches.count < Self.mostStretches else {
                throw .failed(
                    "The entries in \(source) don't form a continuous chain.",
                    hint: "To find the missing or damaged entries, check the log with renclave audit verify.")
            }
            stretches.append(Stretch(source: source, first: entry, last: entry))
        }
        if entry.event.kind == .grant { firstGrantAt = min(firstGrantAt ?? .max, entry.event.time) }
        let isOfHolder = entry.event.kind == .grant || entry.event.facts.charged != nil
        guard isOfHolder, counted.insert(entry.receipt.hash).inserted else { return }
        trail.add(entry.event, of: entry.receipt.run)
        try spending.add(entry)
    }

    // MARK: The result

    /// What the files so far say.
    var figures: LoggedFigures {
        var figures = LoggedFigures(since: since, charges: spending.charges)
        figures.firstGrantAt = firstGrantAt
        figures.flaws = damaged.sorted().map {
            "A line in \($0) has been modified, is truncated, or is not an audit log entry."
        }
        for stretch in stretches {
            let (first, last) = (stretch.first.event.time, stretch.last.event.time)
            if let flaw = flawOfSignature(stretch) ?? gap(before: stretch) {
                let isBeforeWindow = stretch.first.receipt == stretch.last.receipt && last < since
                if !isBeforeWindow { figures.flaws.append(flaw) }
            } else {
                figures.note(entriesOf: stretch.source, from: first, to: max(first, last))
            }
        }
        return figures
    }

    /// One sentence for each reason to believe that the log of a grant's holder was not read.
    func signsOfMissingLogs(after grant: LastGrant) -> [String] {
        let gaps = trail.gaps(after: grant.identity)
        guard !spending.includes(grant.counted) else { return gaps }
        return gaps + ["These audit logs are missing payments that you counted when you last approved a grant."]
    }

    /// The last entries of these copies that no verified entry follows, and that no log itself has.
    func openEnds(ofCopies copies: Set<String>) -> [(source: String, time: Int64)] {
        guard !copies.isEmpty else { return [] }
        let verified = stretches.filter { flawOfSignature($0) == nil }
        func closes(_ end: Receipt, _ other: Stretch) -> Bool {
            let last = other.last.receipt
            if last == end { return !copies.contains(other.source) }
            return other.first.previous == end.hash || last.run == end.run && last.number > end.number
        }
        return verified.filter { stretch in
            copies.contains(stretch.source) && !verified.contains { closes(stretch.last.receipt, $0) }
        }.map { ($0.source, $0.last.event.time) }
    }

    /// These sources, and those that they continue without a gap.
    func withPredecessors(_ sources: [String]) -> [String] {
        var found = Set(sources)
        while true {
            let wanted = Set(stretches.filter { found.contains($0.source) }.map(\.first.previous))
            let earlier = Set(stretches.filter { wanted.contains($0.last.receipt.hash) }.map(\.source))
            if earlier.isSubset(of: found) { return found.sorted() }
            found.formUnion(earlier)
        }
    }

    private func flawOfSignature(_ stretch: Stretch) -> String? {
        let (receipt, place) = (stretch.last.receipt, "Entry \(stretch.last.receipt.name) in \(stretch.source)")
        guard stretch.last.hasSignature else {
            return "\(place) isn't covered by a signature because its batch is incomplete."
        }
        guard let key = keys[receipt.run] else {
            return """
                \(place) is not from one of this quorum's enclaves, or the entry that its enclave wrote at startup is \
                missing.
                """
        }
        return receipt.isSigned(by: key) ? nil : "\(place), or an earlier entry, has been modified."
    }

    private func gap(before stretch: Stretch) -> String? {
        let first = stretch.first
        if first.event.time < since { return nil }
        if first.receipt.number == 0, first.previous == Receipt.noEntry { return nil }
        let continuesAnother = stretches.contains { other in
            if other.last.receipt.hash == first.previous { return true }
            guard other.first.receipt.run == first.receipt.run else { return false }
            return other.first.receipt.number < first.receipt.number
                && first.receipt.number <= other.last.receipt.number
        }
        guard !continuesAnother else { return nil }
        return "Entries before \(Moment(milliseconds: first.event.time).text) are missing from \(stretch.source)."
    }
}
