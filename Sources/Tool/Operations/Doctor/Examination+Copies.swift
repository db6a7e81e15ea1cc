// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats
import VerifiedLog

// The parts of an installation that one lost machine would take with it.

extension Examination {
    private static let journalsOfUnits = "/var/lib/renclave-signer"

    /// - Parameters:
    ///   - unknown: the finding without the gateway's setup.
    ///   - isOnServer: whether this is the enclave's machine, where a signer's copy shares the log's fate.
    func copies(_ setup: GatewaySetup?, otherwise unknown: Finding, isOnServer: Bool) async -> Finding {
        let reports: [LogCopyReport]
        do {
            reports = try copyFolders.compactMap { try LogCopyReport(of: $0) }
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? "A signer's copy of the audit log cannot be read."
            return .unchecked(cause, cure: "Run: sudo renclave doctor")
        }
        let now = session.clock().milliseconds
        let hasCopy = !isOnServer && reports.contains { $0.isCurrent(at: now) }
        let others = if let setup { await copies(setup, hasSignersCopy: hasCopy) } else { unknown }
        let sentences = reports.map(\.sentence)
        guard let behind = reports.first(where: { !$0.isCurrent(at: now) }) else { return others.mentioning(sentences) }
        let cause = behind.obstacle?.sentence ?? "No signer has added to it for more than ten minutes."
        let cure = behind.obstacle?.hint ?? "Start the signer, or check its log."
        let rest = reports.filter { $0.folder != behind.folder }.map(\.sentence) + [others.text]
        return Finding.warning("\(behind.sentence) \(cause)", cure: cure).mentioning(rest).reported(others.isReported)
    }

    /// - Parameter namedCopy: up to when the signer in `RENCLAVE_SIGNER` has the log; nil if none is named.
    func adding(_ namedCopy: Result<Int64, CommandFailure>?, to others: Finding) -> Finding {
        guard let namedCopy else { return others }
        let cure = "Check the signer's log."
        let problem: Finding
        switch namedCopy {
        case .failure(let cause):
            problem = .warning(cause.sentence, cure: cause.hint ?? cure)
        case .success(let time):
            let text =
                "The signer in RENCLAVE_SIGNER reports a copy of the log up to \(Moment(milliseconds: time).text)."
            if session.clock().milliseconds - time < LogCopyReport.longestSilence { return others.mentioning([text]) }
            problem = .warning("\(text) That is more than ten minutes ago.", cure: cure)
        }
        return problem.mentioning([others.text]).reported(others.isReported)
    }

    private func copies(_ setup: GatewaySetup, hasSignersCopy: Bool) async -> Finding {
        var singles: [String] = []
        let runs = try? await client.runs(of: manifest?.quorumKey).count
        if runs == 1 { singles.append("Only this enclave has the key, so payments stop if it goes down.") }
        if setup.copiedPeers == 0, !hasSignersCopy {
            singles.append(
                "This gateway doesn't share audit logs with any peer, so only a signer on another machine has a second "
                    + "copy of its log. To check that copy, run renclave doctor there, or with RENCLAVE_SIGNER.")
        } else if let runs, let copied = setup.copiedPeers, copied < runs - 1 {
            singles.append("This gateway has current copies of only \(copied) of its \(runs - 1) peers' audit logs.")
        }
        if let last = try? await lastCopies(), let first = last.first {
            singles.append(
                "No instance has the original of \(first)\(last.count > 1 ? ", or of \(last.count - 1) more" : ""). "
                    + "Unless you archived it, only copies of that audit log remain, so back one up.")
        }
        singles += journalFiles.map { "The signer's journal \($0.quoted) exists only on this disk." }
        guard singles.isEmpty else {
            return .warning(singles.joined(separator: " "), cure: "See docs/operating/server-recovery.md.").reported()
        }
        guard let runs, let copied = setup.copiedPeers else {
            return .unchecked(
                "The gateway does not report its peers.", cure: "Upgrade the gateway, and use a member's token.")
        }
        let text =
            """
            \(runs) enclaves have the key. This gateway keeps copies of \(copied) audit logs. Check its peers for \
            copies of its own log.
            """
        return .ok(text).reported()
    }

    /// The copies whose originals are neither at an instance nor, according to a checkpoint, in an archive.
    private func lastCopies() async throws -> [String] {
        var logs = try await GatewayLogs(since: 0, at: client)
        var last: [GatewayLogs.Part] = []
        for part in logs.copies.flatMap(\.parts) {
            if await !logs.hasOriginal(of: part) { last.append(part) }
        }
        // A checkpoint also has the first line of the oldest file that has stayed.
        let present = Set(logs.parts.map(\.head))
        for instance in logs.instances where !last.isEmpty {
            try await logs.fetchCheckpoint(of: instance) { page in
                let heads: [String?] = page.split(separator: UInt8(ascii: "\n")).map { GatewayLogs.head(of: $0) }
                last.removeAll { heads.contains($0.head) && !present.contains($0.head) }
            }
        }
        return last.map(\.source)
    }

    private var usualFolder: String? { session.stateDirectory.map { Directory.path(of: "signer", in: $0) } }

    /// Those of this user, and of the packages' units.
    private var signerFolders: [String] {
        let named = session.environment("RENCLAVE_SIGNER_STATE")
        let units = Directory.files(in: Self.journalsOfUnits).map { Directory.path(of: $0, in: Self.journalsOfUnits) }
        return [named ?? usualFolder].compactMap(\.self) + units
    }

    /// Those of this quorum, if it's known.
    private var copyFolders: [String] {
        let prefix = manifest.map { LogCopy.name(forKey: $0.quorumKey.fingerprint) } ?? LogCopy.prefix
        let directories = Set(signerFolders + [usualFolder, session.environment(LogCopy.variable)].compactMap(\.self))
        return directories.sorted().flatMap { directory in
            Directory.files(in: directory).filter { $0.hasPrefix(prefix) }.map { Directory.path(of: $0, in: directory) }
        }
    }

    private var journalFiles: [String] {
        signerFolders.filter { !MemberFiles.exists(Directory.path(of: "moved-to-postgresql", in: $0)) }
            .map { Directory.path(of: "payments.sqlite", in: $0) }.filter(MemberFiles.exists)
    }
}
