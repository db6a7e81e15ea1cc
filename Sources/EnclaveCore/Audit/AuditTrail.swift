// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Contract
import Protocol
import Quorum
import Rules
import Synchronization
import TextFormats
import Wallets

/// The enclave's end of the audit log. It keeps each entry until the gateway has written it, so a gateway that restarts
/// leaves no gap.
///
/// A run begins when the enclave has the quorum key, because only then does a document attest its live key. Earlier
/// events wait for that.
final class AuditTrail: Sendable {
    /// Gives the live key and its attestation document; nil without the quorum key.
    typealias Beginning = () throws -> (key: QuorumKeyPair, document: [UInt8])?

    /// Which of the entries that are made together have a signature.
    enum Signing {
        case each
        /// Also an earlier one, if more than ``Limits/unsignedEntryBytes`` would lack one.
        case last
    }

    /// Unwritten groups of entries, and waiting events.
    static let backlog = 4096
    /// Bytes of unwritten entries.
    private static let backlogBytes = 16 << 20
    /// Groups in one answer.
    private static let groupsPerAnswer = 512

    private struct State {
        var live: (key: QuorumKeyPair, run: [UInt8])?
        /// The attestation of the live key, and the number of the last entry that has it.
        var start: (document: [UInt8], number: UInt64)?
        /// Without its signature.
        var last: Receipt?
        var unwritten: [EntryGroup] = []
        var unwrittenBytes = 0
        var waiting: [AuditEvent] = []
        var recent = RecentEvents()
        var (refusals, withoutGrant, dropped) = (0, 0, 0)
        var countedAt: Int64 = 0

        var hasRoom: Bool { unwritten.count < AuditTrail.backlog && unwrittenBytes < AuditTrail.backlogBytes }

        /// Whether the next entries can follow this one in a file. Any entry can begin a file, and the first entry of
        /// a run follows any.
        func continues(_ written: Receipt?) -> Bool {
            guard let written, let last else { return true }
            return written.hash == last.hash || unwritten.contains { $0.previous == written.hash }
        }

        /// Gives entries their numbers and hashes.
        ///
        /// - Parameter first: the hash that the first entry of a run follows.
        mutating func append(_ entries: [EntryFields], signing: Signing, after first: [UInt8]) {
            guard let (key, run) = live else { return }
            var rest = entries[...]
            while let head = rest.popFirst() {
                let previous = last?.hash ?? first
                let capacity = rest.prefix(signing == .last ? .max : 0).reduce(head.lineBytes) { $0 + $1.lineBytes }
                var lines = EntryLines(
                    head, run: run, number: last.map { $0.number + 1 } ?? 0, previous: previous,
                    capacity: min(capacity, Limits.unsignedEntryBytes))
                // Two more bytes end the last line.
                while signing == .last, lines.byteCount + 2 <= Limits.unsignedEntryBytes, let next = rest.popFirst() {
                    lines.append(next)
                }
                last = lines.last
                unwrittenBytes += lines.byteCount
                unwritten.append(EntryGroup(lines, after: previous, key: key))
            }
        }

        mutating func forget(upTo written: Receipt) {
            guard let place = unwritten.firstIndex(where: { $0.lines.last.hash == written.hash }) else { return }
            unwrittenBytes -= unwritten[...place].reduce(0) { $0 + $1.lines.byteCount }
            unwritten.removeFirst(place + 1)
        }

        /// Gives a new file the run's attestation, so that it can be verified without the files before it.
        mutating func repeatStart(at now: Int64) {
            guard let (document, number) = start, let last else { return }
            guard !unwritten.contains(where: { $0.lines.last.number == number }) else { return }
            start = (document, last.number + 1)
            let event = AuditEvent(.start, at: now, "the audit log goes on in a new file", document: document)
            append([event.fields], signing: .each, after: last.hash)
        }

        /// Enters all that waits. Returns false if nothing can be entered now.
        mutating func catchUp(after hash: [UInt8], at now: Int64, _ begin: Beginning) throws -> Bool {
            if live == nil, hash.count == Receipt.noEntry.count, let (key, document) = try begin() {
                live = (key, key.publicKey.run)
                start = (document, 0)
                let event = AuditEvent(.start, at: now, "an enclave began its audit log", document: document)
                append([event.fields], signing: .each, after: hash)
            }
            guard live != nil, hasRoom else { return false }
            if refusals + withoutGrant + dropped > 0, now - countedAt >= 60_000 {
                waiting.append(AuditEvent(.count, at: now, counts))
                (refusals, withoutGrant, dropped, countedAt) = (0, 0, 0, now)
            }
            if !waiting.isEmpty { append(exchange(&waiting, with: []).map(\.fields), signing: .each, after: hash) }
            return true
        }

        private var counts: String {
            var parts: [String] = []
            if refusals > 0 { parts.append("calls refused without an entry: \(refusals)") }
            if withoutGrant > 0 { parts.append("calls that needed the holder of the grant: \(withoutGrant)") }
            if dropped > 0 { parts.append("\(dropped) events were lost, because no gateway fetched them") }
            return parts.joined(separator: "; ")
        }

        mutating func requireRoom(after hash: [UInt8], at now: Int64, _ begin: Beginning) throws {
            guard try !catchUp(after: hash, at: now, begin) else { return }
            throw RequestError(
                .auditUnavailable, message: "The audit log can't accept new entries right now.",
                hint: live == nil
                    ? "the audit log starts once the quorum key is loaded"
                    : "check that the gateway can write to AUDIT_FILE")
        }
    }

    private let state = Mutex(State())

    /// Keeps an event for the next time that entries are made or fetched.
    func note(_ event: AuditEvent) {
        state.withLock { state in
            guard state.waiting.count < Self.backlog else { return state.dropped += 1 }
            if state.recent.admit(event.repeatKey, at: event.time) { state.waiting.append(event) }
        }
    }

    func countRefusal() { state.withLock { $0.refusals += 1 } }

    func countLackOfGrant() { state.withLock { $0.withoutGrant += 1 } }

    /// Makes entries, which follow each other in the log. It leaves out those that repeat a recent one.
    ///
    /// - Parameter hash: of the last entry in the gateway's file, which a new run follows.
    /// - Returns: the receipt of the last entry; nil if all were repeats.
    func enter(
        _ entries: [EntryFields], signing: Signing, after hash: [UInt8], at now: Int64, _ begin: Beginning
    ) throws -> Receipt? {
        try state.withLock { state -> EntryGroup? in
            try state.requireRoom(after: hash, at: now, begin)
            let new = entries.filter { state.recent.admit($0.repeatKey, at: now) }
            guard !new.isEmpty else { return nil }
            state.append(new, signing: signing, after: hash)
            return state.unwritten.last
        }?.receipt()
    }

    /// The signed word that an entry is the last one, now that the nonce has arrived.
    func head(nonce: [UInt8], after hash: [UInt8], at now: Int64, _ begin: Beginning) throws -> Receipt? {
        let (last, key) = try state.withLock { state in
            try state.requireRoom(after: hash, at: now, begin)
            return (state.last, state.live?.key)
        }
        return try key.flatMap { try last?.signed(by: $0, nonce: nonce) }
    }

    /// Forgets the entries that are written, and returns the next ones. The last of them has a signature.
    ///
    /// - Throws: ``EnclaveError/Code/outOfRange`` if the file would get a gap.
    func entries(after written: Receipt?, at now: Int64, _ begin: Beginning) throws -> EntriesResult {
        let (groups, unwritten) = try state.withLock { state in
            guard state.continues(written) else { throw EnclaveError(.outOfRange, field: "written") }
            if let written { state.forget(upTo: written) } else { state.repeatStart(at: now) }
            _ = try state.catchUp(after: written?.hash ?? Receipt.noEntry, at: now, begin)
            return (Array(state.unwritten.prefix(Self.groupsPerAnswer)), state.unwritten.count)
        }
        var (lines, count) = ([UInt8](), 0)
        var last: Receipt?
        for group in groups where lines.count < Limits.replyBytes / 8 {
            let receipt = try group.receipt()
            group.lines.append(to: &lines, signature: receipt.signature)
            last = receipt
            count += 1
        }
        return EntriesResult(lines: lines, remaining: UInt32(unwritten - count), last: last)
    }
}

extension Enclave {
    /// Makes entries, and returns the receipt of the last one.
    func enter(_ entries: [EntryFields], signing: AuditTrail.Signing, after hash: [UInt8]) throws -> Receipt? {
        try audit.enter(entries, signing: signing, after: hash, at: wallMilliseconds, beginning)
    }

    /// Notes a change of the enclave for the audit log.
    package func note(_ text: String, kind: AuditEvent.Kind = .state) {
        audit.note(AuditEvent(kind, at: wallMilliseconds, text))
    }

    func entries(_ request: EntriesRequest) throws(EnclaveError) -> EntriesResult {
        do {
            return try audit.entries(after: request.written, at: wallMilliseconds, beginning)
        } catch {
            throw EnclaveError(any: error)
        }
    }

    func head(_ request: HeadRequest) throws -> WalletResult {
        guard Limits.headNonceBytes.contains(request.nonce.count) else {
            throw EnclaveError(.outOfRange, field: "nonce")
        }
        guard let last = request.context?.lastEntry else {
            throw RequestError(
                .auditUnavailable, message: "This gateway doesn't keep an audit log.",
                hint: "set AUDIT_FILE, and restart the gateway")
        }
        var decision = Decision()
        decision.receipt = try audit.head(nonce: request.nonce, after: last, at: wallMilliseconds, beginning)
        return WalletResult(answer: decision.receipt?.json.compact() ?? [], usesKey: false, decision)
    }

    private func beginning() throws -> (key: QuorumKeyPair, document: [UInt8])? {
        guard let key = try read({ $0.holdings.key == nil ? nil : $0.holdings.bootKeys?.live }) else { return nil }
        return (key, try attest(AttestationRequest(manifestHash: nil, registers: [], nonce: nil)).document)
    }
}
