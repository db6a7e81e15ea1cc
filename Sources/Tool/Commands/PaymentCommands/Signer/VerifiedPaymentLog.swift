// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import ChainNaming
import CommandKit
import GatewayAccess
import Members
import Operations
import Protocol
import Quorum
import Session
import Signer
import TextFormats
import VerifiedLog

/// The audit log of a fleet, or copies of it, verified against the quorum file.
struct VerifiedPaymentLog: PaymentLog {
    let gateway: GatewayClient
    let access: WalletClientOptions
    let session: CommandSession
    /// If there are any, they are read instead of the gateway's logs.
    var files: [String] = []
    var archives: [String] = []

    func read(
        after position: JSONValue?, of accounts: [JSONValue], _ take: (LogExtract) async throws -> Void
    ) async throws -> LogReading {
        var log = LoggedPayments(
            accounts: try accounts.map { account in
                guard let chain = account.text("chain_id").flatMap(ChainName.init),
                    let address = account.text("address")
                else { throw CommandFailure.failed("The signer serves an unknown chain. Upgrade this tool.") }
                return LoggedPayments.Account(network: chain.network, chainID: chain.id, address: address)
            })
        var reading = LogReading()
        // Whatever was signed before this moment is in a log that has the head.
        var head: Receipt?
        do {
            head = try await gateway.auditHead()
        } catch let failure as CommandFailure {
            reading.outages = ["The enclave didn't report its latest audit log entry. \(failure.sentence)"]
        }
        if files.isEmpty {
            try await readFleet(after: position, upTo: head, into: &reading) { entries in
                for entry in entries { log.add(entry) }
                try await take(log.takeExtract())
            }
        } else {
            reading.outages += try await readFiles(upTo: head, into: &log)
            try await take(log.takeExtract())
        }
        reading.hasOtherPayers = log.hasOtherPayers
        return reading
    }

    private func readFleet(
        after position: JSONValue?, upTo head: Receipt?, into reading: inout LogReading, _ take: LogTail.Consumer
    ) async throws {
        guard let start = position.map({ LogPosition($0) }) ?? LogPosition() else {
            throw CommandFailure.failed(
                "The journal's place in the audit log is damaged. Run renclave payments recover --whole-log.")
        }
        var tail = LogTail(after: start, liveKey: liveKey)
        try await tail.read(archives: archives, take)
        do {
            // A list of files is valid only at the instance that made it.
            try await tail.read(from: gateway.withOwnConnection(), take)
        } catch let failure as CommandFailure {
            return reading.outages.append(failure.sentence)
        }
        reading.gaps = tail.gaps
        reading.outages += tail.missing
        guard let head else { return }
        guard tail.reaches(head) else {
            return reading.outages.append("The logs end before the enclave's latest entry.")
        }
        reading.position = tail.position.json
    }

    /// A signer outlives its quorum file, so it also follows the changes that the members have approved.
    private func liveKey(in entry: AuditEntry) async throws -> QuorumPublicKey? {
        let manifests = try access.own.savedManifests(in: session)
        if let key = try await attestation(under: manifests).liveKey(in: entry) { return key }
        guard let present = manifests.last,
            let follower = try access.own.follower(accepting: access.accepted, in: session),
            let later = await follower.file(after: present, at: gateway, where: { _ in true })
        else { return nil }
        return try await attestation(under: later.confirmed.map(\.checked)).liveKey(in: entry)
    }

    private func attestation(under manifests: [CheckedManifest]) throws -> RunAttestation {
        try RunAttestation(under: manifests, access.accepted, isQuiet: true, in: session)
    }

    /// - Returns: why the files may lack signatures.
    private func readFiles(upTo head: Receipt?, into log: inout LoggedPayments) async throws -> [String] {
        let manifests = try access.own.savedManifests(in: session)
        var reader = AuditLogReader(try attestation(under: manifests), expecting: head.map { [$0] } ?? [])
        for path in files {
            try await reader.read(file: path) { line in
                if let flaw = line.flaw { throw flaw }
                if let entry = line.entry { log.add(entry) }
            }
        }
        var gaps: [String] = []
        if head != nil, try await gateway.runs(of: manifests.last?.quorumKey).count > 1 {
            gaps.append(
                "Copied files can't prove that a fleet's logs are complete. Run this command without files, and pass "
                    + "their directory to --archive.")
        }
        if !reader.check.missing.isEmpty {
            let end = log.lastTime.map { "end at \(Moment(milliseconds: $0).text)" } ?? "are empty"
            gaps.append("The logs \(end), but the enclave has later entries.")
        }
        return gaps
    }
}

extension LoggedPayments {
    fileprivate mutating func takeExtract() -> LogExtract {
        let (signatures, requests) = take()
        return LogExtract(signatures: signatures, requests: requests)
    }
}
