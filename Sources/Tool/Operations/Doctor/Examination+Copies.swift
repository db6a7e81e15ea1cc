// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import VerifiedLog

// The parts of an installation that one lost machine would take with it.

extension Examination {
    private static let journalsOfUnits = "/var/lib/renclave-signer"

    func copies(_ setup: GatewaySetup) async -> Finding {
        var singles: [String] = []
        let runs = try? await client.runs(of: manifest?.quorumKey).count
        if runs == 1 { singles.append("Only this enclave has the key, so payments stop if it goes down.") }
        if setup.copiedPeers == 0 {
            singles.append(
                "This gateway doesn't share audit logs with any peer, so this disk may hold the only copy of its log.")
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
            return .warning(singles.joined(separator: " "), cure: "See docs/operating/machine-loss.md.").reported()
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

    /// Those of this user, and of the packages' units.
    private var journalFiles: [String] {
        let own = session.stateDirectory.map { Directory.path(of: "signer", in: $0) }
        let named = session.environment("RENCLAVE_SIGNER_STATE")
        let units = Directory.files(in: Self.journalsOfUnits).map { Directory.path(of: $0, in: Self.journalsOfUnits) }
        let folders = [named ?? own].compactMap(\.self) + units
        return folders.filter { !MemberFiles.exists(Directory.path(of: "moved-to-postgresql", in: $0)) }
            .map { Directory.path(of: "payments.sqlite", in: $0) }.filter(MemberFiles.exists)
    }
}
