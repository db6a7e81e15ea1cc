// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Books
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Members
import Networks
import Operations
import Protocol
import Quorum
import QuotedText
import Rules
import Session
import Signer
import TextFormats
import VerifiedLog

/// Gives a reconciliation the logs, the rules and the scope. A gateway that withholds them can't make the
/// result clean, and can't keep it from being reported.
struct ReconcileSources {
    let log: AuditOptions
    let scope: ReconcileScopeOptions
    let manifests: LogManifests
    let attestation: RunAttestation
    let evidence: EvidenceFolder?
    let session: CommandSession

    func add(to result: inout Reconciliation) async throws -> Reconciliation.Reach {
        try scope.add(to: &result)
        result.scope.isTrial = manifests.own.contains { $0.level == .trial }
        let scopeFiles = try scope.wallets.scopeFiles(forLogs: log.files)
        for path in scope.rules {
            guard try add(RulesFile.withApprovals(at: path, in: session), to: &result) else {
                throw CommandFailure.failed(
                    "\(path.quoted) doesn't have your members' approvals, or belongs to a different quorum.",
                    hint: """
                        Check that these are this quorum's rules, and that their .approvals file is in the same \
                        directory.
                        """)
            }
        }
        // These can also have the rules of an earlier quorum.
        try log.companions.forEachRules { _ = try add($0, to: &result) }
        let reach: Reconciliation.Reach
        if log.files.isEmpty {
            reach = try await addFetched(to: &result, with: scopeFiles)
        } else {
            let logs = try await addEntries(to: &result)
            try await add(scopeFiles, provenBy: logs.attestations, to: &result)
            reach = logs.reach
        }
        result.applyScope()
        for text in result.missingRules where evidence != nil {
            result.report(Finding(.missingRules(entry: text)))
        }
        return reach
    }

    private func addFetched(
        to result: inout Reconciliation, with scopeFiles: [ScopeFile]
    ) async throws -> Reconciliation.Reach {
        var reach = Reconciliation.Reach.unknown
        do {
            let logs = try await addEntries(to: &result)
            reach = logs.reach
            try await GatewayClient.withClients(of: [log.gateway.address(in: session)], in: session) { clients in
                try await clients[0].forEachKeptRules { _ = try add($0, to: &result) }
                try await add(scopeFiles, provenBy: logs.attestations, to: &result)
                try await addAddresses(at: clients[0], to: &result)
            }
        } catch let failure as CommandFailure {
            result.report(Finding(.interrupted, "Can't read the gateway's logs or rules. \(failure.sentence)"))
        }
        return reach
    }

    private func add(_ files: [ScopeFile], provenBy entries: [AuditEntry], to result: inout Reconciliation) async throws
    {
        guard !files.isEmpty else { return }
        var keys: [QuorumPublicKey] = []
        for entry in entries {
            if let key = await attestation.liveKey(in: entry) { keys.append(key) }
        }
        for file in files { file.add(to: &result, liveKeys: keys) }
    }

    private func addEntries(
        to result: inout Reconciliation
    ) async throws -> (reach: Reconciliation.Reach, attestations: [AuditEntry]) {
        var attestations: [AuditEntry] = []
        // Every file is fetched, because any of them can name an address that must still be watched.
        let scope = AuditOptions.Scope(since: evidence == nil ? result.requestedStart : nil)
        let (_, gaps) = try await log.read(scope, with: attestation, in: session) { line in
            if let archived = line.archived { result.log.add(archived: archived) }
            if let entry = line.entry ?? line.archived, entry.event.document != nil { attestations.append(entry) }
            if let flaw = line.flaw {
                if line.lacksEarlierFile { result.lacksEarlierFile = true }
                let mayBeHarmless = line.harmlessCause != nil || line.isOfCopy
                result.report(Finding(.flawedLine(flaw.sentence, mayBeHarmless: mayBeHarmless)))
            }
            guard let entry = line.entry else { return }
            result.log.add(entry)
            try evidence?.add(entry)
        }
        if let boundary = gaps.start.boundary {
            result.lateStart = LateStart(at: boundary, needsWholeLog: evidence != nil)
            result.lacksEarlierFile = true
        }
        for sentence in gaps.missing { result.report(Finding(.interrupted, sentence)) }
        for sentence in gaps.losses + gaps.lateLogs { result.report(Finding(.partialLog(sentence))) }
        guard gaps.missing.isEmpty else { return (.unknown, attestations) }
        return (log.files.isEmpty ? .present : .lastEntry, attestations)
    }

    /// - Returns: false unless enough members of one manifest have approved them.
    private func add(_ approved: ApprovedRules, to result: inout Reconciliation) throws -> Bool {
        guard let manifest = manifests.all.last(where: approved.isComplete),
            approved.rules.quorumKey == manifest.quorumKey.fingerprint
        else { return false }
        result.add(approved.rules)
        try evidence?.add(approved.checked(under: manifest))
        return true
    }

    private func addAddresses(at gateway: GatewayClient, to result: inout Reconciliation) async throws {
        guard let manifest = manifests.own.last else { return }
        let release = try ReleaseTrust(of: manifest, log.accepted, in: session)
        let trust = EnclaveTrust(release.vouchingForCallers(log.accepted), manifest: manifest, confirmed: manifests.own)
        let rules = try await gateway.rulesInForce(under: manifest, in: session)
        result.add(rules)
        result.lateStart?.activeRules = rules.hash
        let anyone = WalletClient(gateway: gateway, trust: FollowedTrust(trust), signer: nil)
        // An auditor may have nodes for more chains than this run has.
        let networks = evidence == nil ? result.networks : Set(Network.all.filter(\.family.paysOwnWallets))
        try await result.scope.prove(rules.namedWallets, on: networks, namedIn: rules.hash, at: anyone)
        let (others, served) = (result.namedWallets + result.scope.deposits, result.networks)
        guard others.contains(where: { wallet in served.contains { result.scope.lacks(wallet, on: $0) } }) else {
            return
        }
        do {
            guard let signer = try scope.wallets.caller.signer(under: manifest, in: session) else { return }
            let caller = WalletClient(gateway: gateway, trust: anyone.trust, signer: signer)
            try await result.scope.prove(others, on: served, namedIn: nil, at: caller)
        } catch let failure as CommandFailure {
            result.report(Finding(.interrupted, "Can't get addresses with the caller's key. \(failure.sentence)"))
        }
    }
}
