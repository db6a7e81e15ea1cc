// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
import Quorum
import Rules
package import Session
import VerifiedLog

/// An unlock after which only members' backups say what the rules are.
package struct Restore: Sendable {
    private let file: QuorumFile
    private let address: GatewayAddress?
    private let memory: RulesMemory
    private let session: any ToolSession

    /// Whether an enclave has rules already. A verdict then comes too late to keep them out.
    package private(set) var isTooLate = false

    /// nil for an ordinary unlock: an enclave proves which rules are active, or nothing suggests a loss.
    ///
    /// - Parameters:
    ///   - address: nil if the member doesn't reach the gateway.
    ///   - isClaimed: whether the member says that this is a restore.
    package init?(
        of file: QuorumFile, at address: GatewayAddress?, isClaimed: Bool, in session: any ToolSession
    ) async throws(CommandFailure) {
        let present = file.head.checked
        self.file = file
        self.address = address
        self.session = session
        memory = RulesMemory(quorumKey: present.quorumKey.fingerprint, in: session)
        let (isFromBackup, isUnfinished) = try (memory.isFromBackup, memory.awaitsNewRules)
        let isKnown = isClaimed || isFromBackup || isUnfinished
        guard isKnown || address != nil && file.hasReplacedAllMachines else { return nil }
        guard let address else { return }
        let proof = await FleetProof(at: address, under: present, in: session)
        isTooLate = proof.runs.contains { $0.status.lastActive.version > 0 }
        // A stored state doesn't vouch for a backup, because its server may have been off for as long.
        guard isTooLate ? isClaimed : isKnown || !proof.stored.contains(where: \.hasHadRules) else { return nil }
    }

    /// Compares the member's records with the gateway's audit log, and with these copies of one.
    package func verdict(withLogs files: [String], _ accepted: any AttestationChoices) async throws -> RestoreVerdict {
        let (present, companions) = (file.head.checked, LogCompanions(ofFiles: files))
        var (reader, kept) = (LoggedChangesReader(), [ApprovedRules]())
        func keep(_ approved: ApprovedRules) {
            guard approved.rules.quorumKey == present.quorumKey.fingerprint, approved.isComplete(under: present) else {
                return
            }
            kept.append(approved.checked(under: present))
        }
        companions.forEachRules(keep)
        for path in try files.flatMap(Self.withRotatedFiles) { try await reader.read(file: path) }
        var unread: [String] = []
        if let address {
            try await FreezeExchange(at: address, under: present, in: session).learn()
            do {
                try await GatewayClient.withClients(of: [address], in: session) { clients in
                    unread = try await reader.read(from: clients[0])
                    try await clients[0].forEachKeptRules(keep)
                }
            } catch let failure as CommandFailure {
                unread.append(failure.sentence)
            }
        }
        let manifests = await LogManifests(
            own: file.confirmed.map(\.checked), file: file, beside: companions, at: address, in: session)
        let log = await reader.changes(
            verifiedBy: try RunAttestation(under: manifests, accepted, isQuiet: true, in: session),
            since: file.genesis.manifest)
        let freezes = try FreezeMemory(quorumKey: present.quorumKey.fingerprint, in: session).read().log
        let backup = RestoreVerdict.Backup(file: file, rules: try memory.newest(), freezes: freezes)
        var verdict = RestoreVerdict(backup, log: log, kept: kept, among: manifests)
        verdict.unread = unread
        return verdict
    }

    /// A new file repeats neither the rules nor an open freeze.
    private static func withRotatedFiles(_ path: String) throws -> [String] {
        let name = String(path.split(separator: "/").last ?? "")
        let rotated = try StoredLog.all(in: StagedFile.directory(of: path), prefix: "\(name).")
        return rotated.map(\.path) + [path]
    }

    /// Records the member's decision. It goes with their share, so the enclave enforces it.
    ///
    /// - Parameter acceptsRules: the member's answer. It doesn't count if the log shows something missing.
    package func settle(_ verdict: RestoreVerdict, acceptsRules: Bool) throws(CommandFailure) {
        if verdict.areRulesLater, let rules = verdict.rules { try memory.rememberInForce(rules) }
        let version = verdict.rules?.rules.version ?? 0
        if !verdict.missing.isEmpty {
            try memory.refuseRules(below: verdict.lowestVersion, because: .log)
        } else if !acceptsRules {
            try memory.refuseRules(below: version + 1, because: .answer)
        } else {
            // Only a log that reaches back to these rules can withdraw what an earlier one has shown.
            try memory.admitRules(refusedFor: verdict.rulesLoadedAt == nil ? [.answer] : Refusal.allCases)
        }
        try memory.forgetRestore()
    }
}

extension MachineStatus.Stored {
    fileprivate var hasHadRules: Bool { rulesVersion > 0 }
}

extension QuorumFile {
    /// Whether none of its servers was listed before they last changed.
    fileprivate var hasReplacedAllMachines: Bool {
        let present = head.checked.machines
        guard !present.isEmpty, let before = confirmed.last(where: { $0.checked.machines != present }) else {
            return false
        }
        return !before.checked.machines.contains(where: present.contains)
    }
}

// MARK: What a restore leaves in the record

/// Why a restore refuses rules. Each is the ending of an empty file, whose name is the lowest permitted version.
private enum Refusal: String, CaseIterable {
    case log = ".lowest-by-log"
    case answer = ".lowest-by-answer"
}

extension RulesMemory {
    private static let restored = "restored"

    /// Whether the record was filled from a backup, and hasn't been compared with anything since.
    var isFromBackup: Bool {
        get throws(CommandFailure) { try folder?.has(Self.restored) == true }
    }

    func markAsFromBackup() throws(CommandFailure) { try folder?.write([], to: Self.restored) }

    func forgetRestore() throws(CommandFailure) {
        if try isFromBackup { try folder?.remove(Self.restored) }
    }

    /// The lowest version that a restore has left permitted; 0 without one.
    var lowestAfterRestore: UInt64 {
        get throws(CommandFailure) {
            try (versions(Refusal.log.rawValue) + versions(Refusal.answer.rawValue)).max() ?? 0
        }
    }

    /// Whether a restore has found all rules in the record outdated.
    package var awaitsNewRules: Bool {
        get throws(CommandFailure) { try lowestAfterRestore > highest }
    }

    fileprivate func refuseRules(below version: UInt64, because cause: Refusal) throws(CommandFailure) {
        try folder?.write([], to: "\(version)\(cause.rawValue)")
    }

    fileprivate func admitRules(refusedFor causes: [Refusal]) throws(CommandFailure) {
        for ending in causes.map(\.rawValue) {
            for version in try versions(ending) { try folder?.remove("\(version)\(ending)") }
        }
    }

    /// The way out of ``awaitsNewRules``.
    package static let howToReplaceOutdatedRules =
        "Repeat every later change in rules.json, such as a replaced caller. Then run: renclave rules propose"
}
