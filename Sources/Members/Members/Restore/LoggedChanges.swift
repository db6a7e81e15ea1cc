// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import GatewayAPI
import GatewayAccess
import Protocol
import Quorum
import Session
import VerifiedLog

/// What audit logs tell about rules, freezes, members and machines.
struct LoggedChanges: Sendable {
    /// No field of an entry has these facts, so they are read from its text. Stored logs fix that wording.
    enum Change: Equatable, Sendable {
        case start
        case loadedRules(version: UInt64, hash: [UInt8])
        /// With the ``Freeze/words``.
        case froze(String), endedFreeze(String)
        /// A freeze in the released form.
        case voided(version: UInt64)
        case storedManifest(nonce: UInt64)
        case changedMembers

        init?(_ event: AuditEvent) {
            func rest(after prefix: String) -> Substring? {
                event.text.hasPrefix(prefix) ? event.text.dropFirst(prefix.count) : nil
            }
            func number(_ text: Substring?) -> UInt64? { text.flatMap { UInt64($0.prefix(while: \.isNumber)) } }
            switch event.kind {
            case .start: self = .start
            case .rules:
                guard let version = number(rest(after: "loaded version ")) else { return nil }
                self = .loadedRules(version: version, hash: event.decision.operation ?? [])
            case .freeze where event.text.hasSuffix(" of the rules is void"):
                guard let version = number(event.text.split(separator: " ").dropLast(5).last) else { return nil }
                self = .voided(version: version)
            case .freeze:
                guard let words = rest(after: "was frozen ") ?? rest(after: "ended the freeze ") else { return nil }
                self = event.text.hasPrefix("was") ? .froze(String(words)) : .endedFreeze(String(words))
            case .state where event.text == "split the quorum key among other members": self = .changedMembers
            case .state:
                guard let nonce = number(rest(after: "took the approved manifest with the nonce ")) else { return nil }
                self = .storedManifest(nonce: nonce)
            default: return nil
            }
        }
    }

    struct Entry: Sendable {
        let change: Change
        let run: [UInt8]
        /// Milliseconds since 1970.
        let time: Int64
        /// That of its run; nil if the entry can't be verified.
        let manifest: CheckedManifest?
    }

    var entries: [Entry] = []
    /// From the first verified entry to the last, of any kind.
    var period: ClosedRange<Int64>?
    /// When a run under the quorum's first manifest began. Earlier entries are of an earlier quorum.
    var genesisTime: Int64?
}

/// Collects ``LoggedChanges``. Each of their entries has its own signature, so all other lines are only skimmed.
///
/// A gateway may leave those out. That gives it no new power: the chain of hashes couldn't show a missing end either.
struct LoggedChangesReader {
    /// Far more than ten years have. It bounds what a hostile gateway can cost.
    private static let mostEntries = 200_000
    /// Searching more takes long enough to need an explanation.
    private static let quietMegabytes = 500

    /// By their hashes, because files can overlap.
    private var entries: [[UInt8]: AuditEntry] = [:]

    mutating func read(file path: String) async throws {
        let file = try AuditFileLines(path, follows: false)
        var last: [UInt8]?
        while let lines = try await file.next(isInBatch: false) {
            for line in lines { try take(line.bytes, last: &last) }
        }
        try keep(last)
    }

    /// Reads the logs of a gateway and its peers, and their copies of lost ones.
    ///
    /// - Returns: a sentence for each instance that gave no log.
    mutating func read(from client: GatewayClient, reporter: any Reporter) async throws -> [String] {
        var logs = try await GatewayLogs(since: 0, at: client)
        let megabytes = logs.parts.reduce(0) { $0 &+ ($1.to >> 20) }
        if megabytes > Self.quietMegabytes {
            reporter.remark("Searching \(megabytes) MB of audit log. See docs/operating/archiving.md to shorten it.")
        }
        for part in await logs.parts + logs.copiesOfLostLogs().flatMap(\.parts) {
            var last: [UInt8]?
            try await logs.fetch(part.whole, onlyChanges: true) { page in
                for line in page.split(separator: UInt8(ascii: "\n")) { try take(Array(line), last: &last) }
            }
            try keep(last)
        }
        return logs.missing.map(\.sentence)
    }

    private mutating func take(_ line: [UInt8], last: inout [UInt8]?) throws {
        guard let head = EntryHead(line[...]) else { return }
        last = line
        if head.isChange { try keep(line) }
    }

    private mutating func keep(_ line: [UInt8]?) throws(CommandFailure) {
        guard let entry = line.flatMap(AuditEntry.init) else { return }
        guard entries.count < Self.mostEntries else { throw .failed("The audit log has too many changes of state.") }
        entries[entry.receipt.hash + entry.receipt.signature] = entry
    }

    func changes(verifiedBy attestation: RunAttestation?, since genesis: CheckedManifest) async -> LoggedChanges {
        var runs: [[UInt8]: RunAttestation.Run] = [:]
        for entry in entries.values where entry.event.kind == .start && runs[entry.receipt.run] == nil {
            if let run = await attestation?.run(in: entry) { runs[run.liveKey.run] = run }
        }
        var changes = LoggedChanges()
        for entry in entries.values.sorted(by: { $0.event.time < $1.event.time }) {
            let run = runs[entry.receipt.run].flatMap { entry.receipt.isSigned(by: $0.liveKey) ? $0 : nil }
            if run != nil { changes.period = (changes.period?.lowerBound ?? entry.event.time)...entry.event.time }
            if run?.manifest.hash == genesis.hash, changes.genesisTime == nil { changes.genesisTime = entry.event.time }
            guard let change = LoggedChanges.Change(entry.event) else { continue }
            changes.entries.append(
                .init(change: change, run: entry.receipt.run, time: entry.event.time, manifest: run?.manifest))
        }
        return changes
    }
}
