// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import Synchronization
import TextFormats

/// The fleet's proposals: this gateway's copy, its file, and the copies of its peers. As in the inbox, each change goes
/// to all peers, and each look asks them. Nothing here is trusted: members' tools and the enclave verify all again.
///
/// Proposals aren't in the inbox's file, where waiting payments would keep rewriting the documents.
final class SharedProposals: StoreHolder {
    /// What the enclave would do with rules and one approval, or none.
    enum Finding {
        case lacksOnlyApprovals
        /// It had them already, or one member is enough.
        case inForce
    }

    /// What the enclave said when it last had its key.
    private struct Floor {
        /// Of the versions that a proposal can have.
        var lowest: Int64 = 0
        /// By a freeze in the released form.
        var voided: UInt64?
        var activeVersion: UInt64 = 0
    }

    /// The rules that one run has held in one version.
    private struct Held {
        let run: [UInt8]
        let version: UInt64
        let identifier: [UInt8]
        let approvals: [RulesApproval]
    }

    private static let identifier = "proposals"

    let kind = StoreKind.proposals
    let own: Mutex<ProposalList>
    private let floor = Mutex<Floor?>(nil)
    private let held = Mutex<Held?>(nil)
    private let store: Store
    private let enclave: any EnclaveAccess
    private let freeze: FreezeKeeper
    private let webhook: Webhook?

    init(store: Store, enclave: any EnclaveAccess, freeze: FreezeKeeper, webhook: Webhook?) {
        own = Mutex(store.files?.proposals.content ?? ProposalList())
        self.store = store
        self.enclave = enclave
        self.freeze = freeze
        self.webhook = webhook
    }

    /// As people see them, the oldest first.
    var all: [RulesProposal] { all(above: floor.withLock { $0 } ?? Floor()) }

    private func all(above floor: Floor) -> [RulesProposal] {
        let listed = own.withLock { $0.all }
        return listed.map { proposal in
            var proposal = proposal
            proposal.isOutdated =
                proposal.version < floor.lowest || proposal.isOvertaken(by: floor.activeVersion, among: listed)
            if let voided = floor.voided, proposal.state == .waiting {
                proposal.approvals.removeAll { !$0.given.lifts(freezeOf: voided) }
            }
            return proposal
        }
    }

    subscript(identifier: [UInt8]) -> RulesProposal? { all.first { $0.identifier == identifier } }

    /// Of the enclave's rules; nil if it has none.
    var activeVersion: Int64? {
        guard let known = floor.withLock({ $0 }), known.activeVersion > 0 else { return nil }
        return Int64(clamping: known.activeVersion)
    }

    /// - Returns: false if there is no room.
    func add(_ proposal: RulesProposal) -> Bool {
        let floor = floor.withLock { $0 } ?? Floor()
        return own.withLock { $0.add(proposal, lowest: floor.lowest, activeVersion: floor.activeVersion) }
    }

    // MARK: The enclave

    /// Offers the enclave a document. The gateway can neither read rules nor verify a signature, but the enclave reads
    /// them before it counts the approvals. Only whether a sealed wallet has its id shows no earlier than at the load.
    ///
    /// - Throws: the enclave's refusal for any other reason.
    func tryToLoad(_ document: String, with approval: RulesApproval?, requestIdentifier: String) async throws -> Finding
    {
        var body = JSONObject()
        body.write(RulesCalls.document, document)
        if let approval { body.write(RulesCalls.approvals, [approval]) { $1.write(to: &$0) } }
        // A restarted enclave must hear of a freeze before it gets rules.
        await freeze.synchronize()
        do {
            let rules = RulesText(json: body.finished())
            _ = try await enclave.answer(of: .loadRules, rules, requestIdentifier: requestIdentifier)
            return .inForce
        } catch  where Refusal(error).reason == Reason.notEnoughApprovals.rawValue {
            return .lacksOnlyApprovals
        }
    }

    /// Takes note of the enclave's rules. While it has no key, the last ones count.
    func reconcile(with info: EnclaveInfo?) async {
        guard let info, info.phase == .applicationReady, let rules = info.rules else { return }
        if let version = rules.version, let run = rules.approving?.run { await noteLoaded(version, in: run) }
        let lowest = max(Int64(clamping: rules.lowestVersion ?? 0), Int64(clamping: rules.version ?? 0) + 1)
        let now = Floor(lowest: lowest, voided: info.freezes?.openVoidedVersion, activeVersion: rules.version ?? 0)
        let before = floor.withLock { exchange(&$0, with: now) }
        if let before { return announceOutdated(between: before, and: now) }
        // A stop drops the events that the webhook has not taken.
        let earlier = store.files?.proposals.content
        for proposal in all where proposal.state == .waiting && earlier?[proposal.identifier] != nil {
            webhook?.send(.waiting(proposal))
        }
    }

    /// Such a proposal may have removed a stolen address, so no one may take it for done.
    private func announceOutdated(between before: Floor, and now: Floor) {
        guard (before.lowest, before.activeVersion) != (now.lowest, now.activeVersion) else { return }
        for (earlier, proposal) in zip(all(above: before), all(above: now)) {
            guard earlier.identifier == proposal.identifier, earlier.state == .waiting, proposal.state == .outdated
            else { continue }
            webhook?.send(.outdated(proposal))
        }
    }

    /// Closes the proposal that is in force, and gives it the approvals with which it was loaded.
    private func noteLoaded(_ version: UInt64, in run: [UInt8]) async {
        guard own.withLock({ $0.all.contains { $0.version == version } }), let held = await rules(version, in: run)
        else { return }
        let now = Moment.now.milliseconds
        let (before, after) = own.withLock { list in
            let before = list[held.identifier]
            list.change(held.identifier) { proposal in
                let known = proposal.approvals
                proposal.loadedAt = proposal.loadedAt ?? now
                proposal.approvals = held.approvals.map { given in
                    known.first { $0.given == given } ?? RulesProposal.Approval(given, at: now)
                }
            }
            return (before, list[held.identifier])
        }
        guard let after, before != after else { return }
        guard before?.loadedAt == nil else { return await save() }
        webhook?.send(.loaded(after))
        await publish(after.identifier)
    }

    private func rules(_ version: UInt64, in run: [UInt8]) async -> Held? {
        if let known = held.withLock({ $0 }), known.run == run, known.version == version { return known }
        guard let text = try? await enclave.ask(.rules, NoFields(), requestIdentifier: Self.identifier),
            let body = try? JSONBody(answer: text.json, RulesCalls.held), let document = try? body[RulesCalls.document],
            let approvals = try? body[RulesCalls.approvals].map(RulesApproval.init)
        else { return nil }
        let rules = Held(
            run: run, version: version, identifier: RulesProposal.identifier(of: document), approvals: approvals)
        held.withLock { $0 = rules }
        return rules
    }

    // MARK: Peers and the disk

    func catchUp() async { await look(for: nil) }

    /// Catches up with the peers and the enclave.
    func look(for reader: Received?) async {
        let requestIdentifier = reader?.requestIdentifier ?? Self.identifier
        let copies = await store.askPeers(about: kind, for: reader) { peer in
            try JSONBody(answer: await peer.ask(ProposalCalls.list), ProposalCalls.list)[ProposalCalls.proposals]
                .suffix(ProposalList.mostProposals).compactMap { try? RulesProposal($0) }
        }
        await take(copies.flatMap(\.self), requestIdentifier: requestIdentifier)
        await lookAtEnclave(requestIdentifier: requestIdentifier)
    }

    func lookAtEnclave(requestIdentifier: String) async {
        await reconcile(with: enclave.information(requestIdentifier: requestIdentifier))
    }

    /// Takes peers' copies, with those approvals that this enclave verifies.
    func take(_ copies: [RulesProposal], requestIdentifier: String) async {
        for copy in copies where copy.identifier == RulesProposal.identifier(of: copy.document) {
            var bare = copy
            bare.approvals = []
            bare.grants = []
            guard add(bare) else { continue }
            own.withLock { list in
                list.change(copy.identifier) { proposal in
                    proposal.drop = proposal.drop ?? copy.drop
                    proposal.loadedAt = proposal.loadedAt ?? copy.loadedAt
                }
                list.add(grants: copy.grants, to: copy.identifier)
            }
            for approval in copy.approvals {
                guard self[copy.identifier]?.state == .waiting,
                    own.withLock({ $0[copy.identifier] })?.gains(from: approval) == true
                else { continue }
                let found = try? await tryToLoad(
                    copy.document, with: approval.given, requestIdentifier: requestIdentifier)
                guard found == .lacksOnlyApprovals else { continue }
                own.withLock { _ = $0.change(copy.identifier) { $0.add(verified: approval) } }
            }
        }
        if !copies.isEmpty { await save() }
    }

    /// Returns when a changed proposal is on the disk, and with all peers that answer.
    func publish(_ identifier: [UInt8]) async {
        await save()
        guard let body = own.withLock({ $0[identifier] })?.json else { return }
        await store.askPeers(about: kind) { try await $0.ask(ProposalCalls.copy, body: body) }
    }

    func save() async {
        await store.save(\.proposals) { [self] in own.withLock { $0 } }
    }
}
