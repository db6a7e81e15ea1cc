// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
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

    /// Unwritten entries, and waiting events.
    static let backlog = 4096
    /// Entries in one answer.
    private static let batch = 512

    private struct State {
        var key: QuorumKeyPair?
        var last: Receipt?
        var unwritten: [AuditEntry] = []
        var waiting: [AuditEvent] = []
        var (refusals, dropped) = (0, 0)
        var countedAt: Int64 = 0

        /// Whether the next entries can follow this one in a file. Any entry can begin a file, and the first entry of
        /// a run follows any.
        func continues(_ written: Receipt?) -> Bool {
            guard let written, let last else { return true }
            return written.hash == last.hash || unwritten.contains { $0.previous == written.hash }
        }

        /// Adds all or, if it throws, none.
        mutating func append(_ events: [AuditEvent], after first: [UInt8], _ key: QuorumKeyPair) throws {
            var (newest, entries) = (last, [AuditEntry]())
            for event in events {
                entries.append(
                    try AuditEntry(
                        event, number: newest.map { $0.number + 1 } ?? 0, previous: newest?.hash ?? first, key: key))
                newest = entries.last?.receipt
            }
            (self.key, last) = (key, newest)
            unwritten += entries
        }

        /// Enters all that waits. Returns nil if nothing can be entered now.
        mutating func catchUp(after hash: [UInt8], at now: Int64, _ begin: Beginning) throws -> QuorumKeyPair? {
            if key == nil, hash.count == Receipt.noEntry.count, let (live, document) = try begin() {
                try append(
                    [AuditEvent(.start, at: now, "an enclave began its audit log", document: document)], after: hash,
                    live)
            }
            guard let key, unwritten.count < AuditTrail.backlog else { return nil }
            if refusals + dropped > 0, now - countedAt >= 60_000 {
                let lost = dropped > 0 ? "; \(dropped) events were lost, because no gateway fetched them" : ""
                waiting.append(AuditEvent(.count, at: now, "calls refused without an entry: \(refusals)\(lost)"))
                (refusals, dropped, countedAt) = (0, 0, now)
            }
            try append(waiting, after: hash, key)
            waiting = []
            return key
        }
    }

    private let state = Mutex(State())

    /// Keeps an event for the next time that entries are made or fetched.
    func note(_ event: AuditEvent) {
        state.withLock { if $0.waiting.count < Self.backlog { $0.waiting.append(event) } else { $0.dropped += 1 } }
    }

    func countRefusal() { state.withLock { $0.refusals += 1 } }

    /// Makes entries.
    ///
    /// - Parameter hash: of the last entry in the gateway's file, which a new run follows.
    /// - Returns: the receipt of the last entry, or with a nonce the head.
    func enter(
        _ events: [AuditEvent], after hash: [UInt8], nonce: [UInt8]? = nil, at now: Int64, _ begin: Beginning
    ) throws -> Receipt? {
        try state.withLock { state in
            guard let key = try state.catchUp(after: hash, at: now, begin) else {
                throw RequestError(
                    .auditUnavailable, message: "The audit log cannot take an entry.",
                    hint: state.key == nil
                        ? "it begins when the quorum key is loaded" : "see whether the gateway can write AUDIT_FILE")
            }
            try state.append(events, after: hash, key)
            return try state.last.map {
                nonce == nil ? $0 : try Receipt(number: $0.number, hash: $0.hash, nonce: nonce, key: key)
            }
        }
    }

    /// Forgets the entries that are written, and returns the next ones.
    ///
    /// - Throws: ``EnclaveError/Code/outOfRange`` if the file would get a gap.
    func entries(after written: Receipt?, at now: Int64, _ begin: Beginning) throws -> EntriesResult {
        try state.withLock { state in
            guard state.continues(written) else { throw EnclaveError(.outOfRange, field: "written") }
            if let written, let place = state.unwritten.firstIndex(where: { $0.receipt.hash == written.hash }) {
                state.unwritten.removeFirst(place + 1)
            }
            _ = try state.catchUp(after: written?.hash ?? Receipt.noEntry, at: now, begin)
            var (lines, count) = ([UInt8](), 0)
            for entry in state.unwritten.prefix(Self.batch) where lines.count < Limits.replyBytes / 2 {
                lines += entry.line
                lines.append(UInt8(ascii: "\n"))
                count += 1
            }
            return EntriesResult(
                lines: lines, remaining: UInt32(state.unwritten.count - count),
                last: state.unwritten.prefix(count).last?.receipt)
        }
    }
}

extension Enclave {
    /// Makes entries, and returns the receipt of the last one.
    func enter(_ events: [AuditEvent], after hash: [UInt8]) throws -> Receipt? {
        try audit.enter(events, after: hash, at: wallMilliseconds, beginning)
    }

    /// Notes a change of the enclave for the audit log.
    func note(_ text: String, kind: AuditEvent.Kind = .state) {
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
                .auditUnavailable, message: "This gateway keeps no audit log.",
                hint: "set AUDIT_FILE, and restart the gateway")
        }
        var decision = Decision()
        decision.receipt = try audit.enter([], after: last, nonce: request.nonce, at: wallMilliseconds, beginning)
        return WalletResult(answer: decision.receipt?.json.compact() ?? [], usesKey: false, decision)
    }

    private func beginning() throws -> (key: QuorumKeyPair, document: [UInt8])? {
        guard let key = try read({ $0.holdings.key == nil ? nil : $0.holdings.bootKeys?.live }) else { return nil }
        return (key, try attest(AttestationRequest(manifestHash: nil, registers: [], nonce: nil)).document)
    }
}
