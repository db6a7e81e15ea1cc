// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
package import Contract
import Intent
import Primitives
import Protocol
import Quorum
import Rules
import Synchronization
import TextFormats

/// The one lock around a run's grant and its counts.
package final class LockedCustody: Sendable {
    private let custody: Mutex<Custody>
    private let store: (any StateStore)?

    init(setupKey: QuorumPublicKey, store: (any StateStore)?) {
        self.store = store
        custody = Mutex(Custody(ticket: setupKey.fingerprint))
    }

    /// The clocks are read under the lock, so that times never go back from one use to the next.
    package func with<Value: Sendable>(
        _ clocks: () -> Clocks, _ work: (inout Custody, Clocks) throws -> Value
    ) rethrows -> Value {
        try custody.withLock { custody in
            let now = clocks()
            custody.closeLateChallenge(now)
            store?.review(&custody.grant, now)
            return try work(&custody, now)
        }
    }
}

extension Enclave {
    /// What every task of a run needs.
    private struct Run {
        let key: QuorumKeyPair
        let members: CheckedManifest
        let custody: LockedCustody
    }

    private func run() throws(EnclaveError) -> Run {
        let holdings = try read { $0.holdings }
        guard let key = holdings.key, let members = holdings.members, let keys = holdings.bootKeys else {
            throw EnclaveError(.internalFailure)
        }
        return Run(key: key.pair, members: members.checked, custody: keys.custody)
    }

    /// Does one task. Those for the grant and the freeze answer with a signed handover, or the signed status
    /// afterwards.
    func perform(_ request: RunRequest) throws -> WalletResult {
        let run = try run()
        var nonce: [UInt8]?
        switch request.task {
        case .status: nonce = try JSONBody(request.json, Fields([BudgetCalls.nonce]))[BudgetCalls.nonce]
        case .grant: try takeGrant(JSONBody(request.json, BudgetCalls.grant.request), run)
        case .challenge:
            guard store?.isRemoved != true else { throw EnclaveError(.removedMachine) }
            // A run that cannot write would lose the grant at its next start.
            try storeHoldings()
            try run.custody.with(clocks) { try $0.openChallenge($1) }
        case .give:
            return WalletResult(
                answer: try giveGrant(to: JSONBody(answer: request.json, BudgetCalls.challenge), run).json,
                usesKey: false, nil)
        case .take: try takeHandover(SignedText(json: request.json), run)
        case .freeze:
            let body = try JSONBody(request.json, FreezeCalls.freeze.request)
            nonce = try body[BudgetCalls.nonce]
            try freeze(body, by: run.members, knowing: status(of: holdings)?.rulesVersion ?? 0)
        case .freezeByApprover:
            let body = try JSONBody(request.json, FreezeCalls.freezeByApprover.request)
            nonce = try body[BudgetCalls.nonce]
            try freeze(byApprover: body)
        case .unfreeze:
            let body = try JSONBody(request.json, FreezeCalls.unfreeze.request)
            nonce = try body[BudgetCalls.nonce]
            try unfreeze(body)
        case .verify: return WalletResult(answer: try verifyForInbox(request.json), usesKey: false, nil)
        case .identify: return WalletResult(answer: try identify(SignIn(json: request.json)), usesKey: false, nil)
        case .withdraw:
            var pipeline = SigningPipeline(self, request.context)
            try pipeline.authenticate(InboxCalls.withdraw, bodyDigest: SHA256.digest(request.json))
            return WalletResult(answer: [], usesKey: false, pipeline.bareDecision)
        case .describe: return WalletResult(answer: try description(), usesKey: false, nil)
        }
        guard var status = status(of: try read { $0.holdings }) else { throw EnclaveError(.internalFailure) }
        status.nonce = nonce
        return WalletResult(answer: try TextPurpose.status.sign(status.text, with: run.key).json, usesKey: false, nil)
    }

    /// Does a task of a server.
    func perform(_ request: MachineRequest) throws -> WalletResult {
        guard let store else {
            throw RequestError(.otherLevel, message: "Only a server's enclave stores its state on disk.")
        }
        return WalletResult(answer: try store.perform(request, in: self), usesKey: false, nil)
    }

    /// nil before a boot instruction.
    package func status(of holdings: Holdings) -> RunStatus? {
        guard let keys = holdings.bootKeys else { return nil }
        let rules = holdings.rules?.rules
        var status = keys.custody.with(clocks) { custody, now in
            custody.grant?.ledger.tidy(at: now.uptime)
            var status = RunStatus(
                run: keys.live.publicKey.run, time: max(0, now.wall.milliseconds), ticket: custody.ticket,
                custody: custody.standing(now),
                grant: custody.grant?.terms)
            status.budgets = (rules?.budgets ?? []).map { budget in
                let count = custody.grant.map { $0.ledger.counts[budget.identity] ?? BudgetCount() }
                return RunStatus.Budget(budget, count, at: now.uptime)
            }
            return status
        }
        status.rules = holdings.rulesState
        status.lastActive = holdings.lastActive
        status.freezes = holdings.freezes
        return status
    }

    // MARK: The grant

    private func takeGrant(_ body: JSONBody, _ run: Run) throws {
        let approved = try ApprovedGrant(body.texts(BudgetCalls.approvals), under: run.members)
        if let rules = try body[BudgetCalls.rules] { _ = try loadRules(RulesText(json: rules)) }
        guard let rules = try read({ $0.holdings.rules })?.rules, rules.version >= approved.rulesVersion else {
            throw RequestError(
                .olderRules,
                message:
                    "This grant is for version \(approved.rulesVersion) of the rules, which the enclave doesn't have.",
                hint: "run renclave rules load FILE")
        }
        try run.custody.with(clocks) { custody, now in
            try custody.take(approved, budgets: rules.budgets, now)
            store?.applyLostCounts(to: &custody.grant, now)
        }
        let (end, members) = (approved.validUntil.text, approved.members.joined(separator: ", "))
        let phrase: GrantPhrase = approved.isRenewal ? .renewed : .taken
        note("\(phrase.text(naming: approved.identifier)) until \(end), approved by \(members)", kind: .grant)
        try storeGrant(of: run)
    }

    /// If this fails, the run keeps the grant, and signs once a write succeeds.
    private func storeGrant(of run: Run) throws {
        try run.custody.with(clocks) { try store?.store($0.grant, $1) }
    }

    /// The grant is dropped under the lock, also on the disk, before its message exists for anyone else.
    private func giveGrant(to challenge: JSONBody, _ run: Run) throws -> SignedText {
        // No receiver reads a longer signed text, whatever its gateway accepts.
        let mostBytes = min(try challenge[BudgetCalls.mostBytes] ?? Limits.defaultBodyBytes, Limits.defaultBodyBytes)
        let receiver = try RunStatus(SignedText(challenge), by: run.key.publicKey)
        guard receiver.custody == .expected else {
            throw RequestError(.otherRun, message: "The receiving enclave isn't expecting a grant handover.")
        }
        let holdings = try read { $0.holdings }
        let handover = try run.custody.with(clocks) { custody, now in
            guard let grant = custody.grant else { throw NoGrant(endedAt: nil) }
            var message = Handover(grant, from: holdings, to: receiver, at: now.uptime)
            var signed = try TextPurpose.handover.sign(message.text, with: run.key)
            while signed.json.count > mostBytes {
                guard message.shorten() else {
                    throw RequestError(
                        .bodyTooLarge,
                        message: """
                            The grant and its spending records are too large for the peer's MAX_BODY_BYTES, so the \
                            grant stays here. Raise MAX_BODY_BYTES on the peer.
                            """)
                }
                signed = try TextPurpose.handover.sign(message.text, with: run.key)
            }
            try store?.store(nil, now)
            custody.giveGrant()
            return signed
        }
        note(GrantPhrase.handedOver.text(naming: receiver.run), kind: .grant)
        return handover
    }

    /// The floor and the freezes come first, so that the grant never meets older rules, or outruns a freeze.
    private func takeHandover(_ signed: SignedText, _ run: Run) throws {
        let handover = try Handover(text: TextPurpose.handover.text(of: signed, by: run.key.publicKey))
        try run.custody.with(clocks) { custody, _ in try custody.requireOpen(challenge: handover.challenge) }
        // The giver has dropped the grant, so it is taken also if the floor is not written yet.
        try? changeHoldings { holdings in
            let before = holdings.freezes
            holdings.learn(handover)
            noteChanges(from: before, to: holdings.freezes, cause: "as the run that had the grant was")
        }
        try run.custody.with(clocks) { try $0.take(handover, $1) }
        note(GrantPhrase.received.rawValue, kind: .grant)
        try storeGrant(of: run)
    }
}

extension RunStatus.Budget {
    /// - Parameter count: nil without the grant.
    fileprivate init(_ budget: Budget, _ count: BudgetCount?, at now: Uptime) {
        let identity = budget.identity
        self.init(name: budget.name, limit: identity.text(budget.limit), window: budget.window)
        left = count.map { identity.text(budget.limit.reduced(by: $0.spent)) }
        returning = count?.slots.first.map { identity.text($0.amount) }
        returnsIn = count?.slots.first.map { ($0.returnsAt - now).milliseconds }
        fullIn = count?.slots.last.map { ($0.returnsAt - now).milliseconds }
    }
}
