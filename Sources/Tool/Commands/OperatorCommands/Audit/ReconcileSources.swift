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
import SignerAPI
import SignerClient
import TextFormats
import VerifiedLog

/// Gives a reconciliation the logs, the rules and the scope. A gateway that withholds them can't make the
/// result clean, and can't keep it from being reported.
struct ReconcileSources {
    /// All numbers and the longest file, on three networks.
    private static let mostWatchedAddresses = 3 * 500_000

    let log: AuditOptions
    let scope: ReconcileScopeOptions
    let manifests: LogManifests
    let attestation: RunAttestation
    let evidence: EvidenceFolder?
    let session: CommandSession

    /// Where the stored proofs of addresses come from.
    private struct WalletLists {
        let files: [ScopeFile]
        let signer: RemoteSigner?
    }

    func add(to result: inout Reconciliation) async throws -> Reconciliation.Reach {
        try scope.add(to: &result)
        result.scope.isTrial = manifests.own.contains { $0.level == .trial }
        let lists = try WalletLists(
            files: scope.wallets.scopeFiles(forLogs: log.files),
            signer: scope.wallets.signer.map { try RemoteSigner(url: $0, from: "--signer", in: session) })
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
            reach = try await addFetched(to: &result, with: lists)
        } else {
            let logs = try await addEntries(to: &result)
            await add(lists, provenBy: logs.attestations, to: &result)
            reach = logs.reach
        }
        result.applyScope()
        for text in result.missingRules where evidence != nil {
            result.report(Finding(.missingRules(entry: text)))
        }
        return reach
    }

    private func addFetched(
        to result: inout Reconciliation, with lists: WalletLists
    ) async throws -> Reconciliation.Reach {
        var reach = Reconciliation.Reach.unknown
        do {
            let logs = try await addEntries(to: &result)
            reach = logs.reach
            try await GatewayClient.withClients(of: [log.gateway.address(in: session)], in: session) { clients in
                try await clients[0].forEachKeptRules { _ = try add($0, to: &result) }
                await add(lists, provenBy: logs.attestations, to: &result)
                try await addAddresses(at: clients[0], to: &result)
            }
        } catch let failure as CommandFailure {
            result.report(Finding(.interrupted, "Can't read the gateway's logs or rules. \(failure.sentence)"))
        }
        return reach
    }

    private func add(_ lists: WalletLists, provenBy entries: [AuditEntry], to result: inout Reconciliation) async {
        guard !lists.files.isEmpty || lists.signer != nil else { return }
        var attested: [QuorumPublicKey] = []
        for entry in entries {
            if let key = await attestation.liveKey(in: entry) { attested.append(key) }
        }
        var keys = LiveKeys(attested)
        for file in lists.files { file.add(to: &result, keys: &keys) }
        guard let signer = lists.signer else { return }
        do {
            try await addWallets(watchedBy: signer, to: &result.scope, keys: &keys)
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? (error as? SignerRefusal)?.sentence
            result.report(Finding(.interrupted, "Can't get the signer's deposit wallets. \(cause ?? "")"))
        }
    }

    /// The member names the seed type, or else a signer could list genuine wallets that no customer has.
    private func addWallets(watchedBy signer: RemoteSigner, to checked: inout Scope, keys: inout LiveKeys) async throws
    {
        let type = scope.wallets.depositType
        var (page, count) = (try await signer.proofs(ProofSelection(after: 0)), 0)
        guard page.seedType == type else {
            throw CommandFailure.failed("It watches the seed type \(page.seedType.quoted). Check --deposit-type.")
        }
        checked.watch(seedType: type, upTo: page.highest)
        while true {
            for stored in page.proofs {
                guard let network = Network(named: stored.network) else { continue }
                checked.add(
                    watched: WalletSource(seedType: type, seedData: stored.data), on: network, address: stored.address,
                    signature: Hex.decode(stored.signature) ?? [], keys: &keys)
            }
            count += page.proofs.count
            guard let next = page.next else { return }
            guard !page.proofs.isEmpty, count <= Self.mostWatchedAddresses else {
                throw CommandFailure.failed("Its list doesn't end.")
            }
            page = try await signer.proofs(ProofSelection(after: next))
        }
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
        let lacksOthers = others.contains { wallet in served.contains { result.scope.lacks(wallet, on: $0) } }
        let watched = result.unprovenWatchedWallets
        guard lacksOthers || !watched.isEmpty else { return }
        do {
            guard let signer = try scope.wallets.caller.signer(under: manifest, in: session) else { return }
            let caller = WalletClient(gateway: gateway, trust: anyone.trust, signer: signer)
            try await result.scope.prove(others, on: served, namedIn: nil, at: caller)
            for (network, wallets) in watched {
                try await result.scope.prove(wallets, on: [network], namedIn: nil, at: caller)
            }
        } catch let failure as CommandFailure {
            result.report(Finding(.interrupted, "Can't get addresses with the caller's key. \(failure.sentence)"))
        }
    }
}
