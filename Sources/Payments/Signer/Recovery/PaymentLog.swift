// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import ChainNaming
import Contract
package import GatewayAccess
import Intent
import LogGaps
import PaymentJournal
import Protocol
import Quorum
import Session
import SignerAPI
import TextFormats
import Timing
package import VerifiedLog

/// The audit log of a fleet, or copies of it, verified against the quorum file.
package struct PaymentLog: Sendable {
    private(set) var gateway: GatewayClient
    private let trust: any LogTrust
    private let files: [String]
    private let archives: [String]

    /// - Parameter files: if there are any, they are read instead of the gateway's logs.
    package init(at gateway: GatewayClient, trust: any LogTrust, files: [String] = [], archives: [String] = []) {
        self.gateway = gateway
        self.trust = trust
        self.files = files
        self.archives = archives
    }

    /// The one that a signer compares its journal with; nil if nothing is verified, or the journal takes no IDs.
    init?(for journal: Journal, client: WalletClient, options: SendingOptions, clock: any SignerClock) {
        guard journal.isDurable, client.trust != nil, let log = options.log?(client.gateway) else { return nil }
        self = log.waitingAtRateLimit(on: clock)
    }

    /// The same log, whose readings a rate limit only slows.
    func waitingAtRateLimit(on clock: any SignerClock) -> PaymentLog {
        var log = self
        log.gateway = gateway.waitingAtRateLimit { try await clock.pause(for: $0) }
        return log
    }

    /// Passes on the new entries about payments, page by page.
    ///
    /// - Parameters:
    ///   - position: from an earlier reading; nil for the whole log.
    ///   - caller: the signer's, whose entries count for every address.
    ///   - addsSweeps: whether the tokens' sweeps of all other addresses count too.
    ///   - copier: gets the entries afterwards.
    func read(
        after position: JSONValue?, of accounts: [AccountName], caller: String?, addingSweeps addsSweeps: Bool = false,
        copier: LogCopier? = nil, _ take: (LogExtract) async throws -> Void
    ) async throws -> LogReading {
        var log = LoggedPayments(
            accounts: accounts.map {
                LoggedPayments.Account(network: $0.chain.network, chainID: $0.chain.id, address: $0.address.description)
            }, caller: caller, addsSweeps: addsSweeps)
        var reading = LogReading()
        let head = try await latestEntry(noting: &reading)
        if files.isEmpty {
            let named = log
            var used: Set<AccountName> = []
            var archivedWords: Set<String> = []
            // Without its place, the whole log is compared again.
            let start = position.flatMap { LogPosition($0) } ?? LogPosition()
            var shared = copier == nil ? nil : SharedReading(from: start)
            defer { if let shared { copier?.take(shared) } }
            let isDamaged = try await readFleet(after: start, upTo: head, into: &reading) { entries in
                shared?.add(entries)
                for entry in entries { log.add(entry) }
                try await take(log.take())
            } inspecting: { entry in
                used.formUnion(named.accounts(namedIn: entry).map { accounts[$0] })
                if let word = entry.watchedWord { archivedWords.insert(word) }
            }
            reading.watchedWords = archivedWords
            reading.usedInArchive = isDamaged ? Set(accounts) : used
            shared?.end = reading
        } else {
            reading.outages += try await readFiles(upTo: head, into: &log)
            try await take(log.take())
        }
        reading.period = log.period
        reading.watchedWords.formUnion(log.watchedWords)
        return reading
    }

    /// Adds what a copy lacks. It ends early if the copy can't be written.
    func read(after position: LogPosition, into disk: LogCopyDisk) async throws -> LogReading {
        var reading = LogReading()
        let head = try await latestEntry(noting: &reading)
        _ = try await readFleet(after: position, upTo: head, into: &reading) { entries in
            try await disk.add(entries)
        } inspecting: { _ in
        }
        return reading
    }

    /// Whatever was signed before this call is in a log that has that entry.
    private func latestEntry(noting reading: inout LogReading) async throws -> Receipt? {
        do {
            return try await gateway.auditHead()
        } catch let failure as CommandFailure {
            let words = "The enclave didn't report its latest audit log entry. \(failure.sentence)"
            reading.record(failure, saying: words, as: LogOutage.headRefused)
            return nil
        }
    }

    private func attestation() async throws -> RunAttestation {
        try await trust.attestation(beside: LogCompanions(ofFiles: files, archives: archives), at: gateway)
    }

    /// - Returns: whether a checkpoint is damaged.
    private func readFleet(
        after position: LogPosition, upTo head: Receipt?, into reading: inout LogReading, _ take: LogTail.Consumer,
        inspecting inspect: (AuditEntry) -> Void
    ) async throws -> Bool {
        var known: RunAttestation?
        var tail = LogTail(after: position) { entry in
            // Most readings meet no new run.
            if known == nil { known = try await attestation() }
            return await known?.liveKey(in: entry)
        }
        try await tail.read(archives: archives, take)
        do {
            // A list of files is valid only at the instance that made it.
            try await tail.read(from: gateway.withOwnConnection(), take, inspecting: inspect)
        } catch let failure as CommandFailure {
            reading.record(failure, saying: failure.sentence, as: LogOutage.logsRefused)
            return false
        }
        reading.hasNoLog = tail.hasNoLog
        reading.gaps = tail.gaps
        reading.archived = tail.archived
        reading.outages += tail.outages
        if let head, tail.reaches(head) {
            reading.position = tail.position.json
        } else if head != nil {
            reading.outages.append(.logsEndEarly)
        }
        return tail.hasDamagedCheckpoint
    }

    /// - Returns: why the files may lack signatures.
    private func readFiles(upTo head: Receipt?, into log: inout LoggedPayments) async throws -> [LogOutage] {
        let attestation = try await attestation()
        var reader = AuditLogReader(attestation, expecting: head.map { [$0] } ?? [])
        for path in files {
            try await reader.read(file: path) { line in
                if let flaw = line.flaw { throw flaw }
                if let entry = line.entry { log.add(entry) }
            }
        }
        var outages: [LogOutage] = []
        if head != nil, try await gateway.runs(of: attestation.quorumKey).count > 1 { outages.append(.filesOfFleet) }
        if !reader.check.missing.isEmpty { outages.append(.filesEndEarly(lastTime: log.period?.upperBound)) }
        return outages
    }
}

/// The end of a reading.
struct LogReading: Sendable {
    /// Where the next reading continues; nil unless this one has reached the enclave's latest entry.
    var position: JSONValue?
    var gaps: [LogGap] = []
    var outages: [LogOutage] = []
    /// Why the gateway hasn't responded as it should. That can pass by itself.
    var failure: String?
    var hasNoLog = false
    /// The times of the first and the last new entry.
    var period: ClosedRange<Int64>?
    /// The archived entries that it hasn't read.
    var archived: ArchivedPeriod?
    /// Only these can have payments there.
    var usedInArchive: Set<AccountName> = []
    /// The seed types that a watching signer has swept, as ``SweepNote`` has them.
    var watchedWords: Set<String> = []

    /// Whether it has read all that the logs still have.
    var isWhole: Bool { outages.isEmpty && position != nil }

    /// Whether nothing is missing but archived files.
    var isComplete: Bool { isWhole && gaps.isEmpty && failure == nil }

    fileprivate mutating func record(
        _ error: CommandFailure, saying words: String, as outage: (_ reason: String, _ words: String) -> LogOutage
    ) {
        let lasting: [Reason] = [.tokenRequired, .badToken, .wrongRole, .notFound]
        if let reason = lasting.first(where: { error.cause == .gatewayRefusal($0) }) {
            outages.append(outage(reason.rawValue, words))
        } else {
            failure = failure ?? words
        }
    }
}
