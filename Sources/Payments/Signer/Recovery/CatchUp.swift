// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Logging
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import Session
import SignerAPI
import TextFormats

/// Recovers the journal after a failover of its database. Each chain resumes by itself, so none waits for another's
/// expiry or node.
actor CatchUp {
    private static let pollInterval = Duration.milliseconds(50)
    private static let retryPauses = Duration.seconds(2)...Duration.seconds(60)
    /// How long the standbys get to reconnect, and so to show that no commit was lost.
    private static let timeForStandbys = Duration.seconds(10)
    /// How long the chain gets to mine the transactions that only the log has.
    private static let timeForPool = Duration.seconds(30)

    private let payments: Payments
    private let log: PaymentLog
    private let isFenced: Bool
    /// By the chain's place among the signer's.
    private var states: [Int: CatchUpState] = [:]
    /// The result of an operator's confirmation, until that operator asks for it.
    private var resumed: [Address] = []
    private var refusal: SignerError?
    /// Whether the log has an ID that the journal didn't have, whatever the database claims.
    private var hasFoundLoss = false

    init(_ payments: Payments, log: PaymentLog, isFenced: Bool) {
        self.payments = payments
        self.log = log
        self.isFenced = isFenced
    }

    /// Finds the chains that must catch up. Call it before the journal is released for a new term.
    func begin() async throws {
        resumed = []
        refusal = nil
        hasFoundLoss = false
        for (place, chain) in payments.chains.enumerated() {
            set(try await chain.payersStoppedByFailover().isEmpty ? nil : CatchUpState(), at: place)
        }
    }

    /// Runs until all chains have resumed, or its task is cancelled.
    func run(in term: Term) async {
        await withDiscardingTaskGroup { group in
            for place in states.keys { group.addTask { try? await self.catchUp(at: place, in: term) } }
        }
    }

    /// Answers an operator's confirmation. The log is read again first, because the old primary ran until now.
    ///
    /// - Parameter accepted: the error that an earlier confirmation got, if the operator accepts those gaps.
    /// - Returns: the addresses that have resumed.
    func confirm(lacking: LackingTransactions?, accepting accepted: String?) async throws -> [Address] {
        try requireKnownObstacles(accepted)
        for (place, var state) in states {
            state.confirm(lacking: lacking)
            set(state, at: place)
        }
        let deadline = ContinuousClock.now + .seconds(15)
        while states.values.contains(where: { $0.consent != nil }) {
            // The command repeats its call after this error.
            guard .now < deadline else { throw SignerError.awaitsExpiry }
            try await Task.sleep(for: Self.pollInterval)
        }
        try requireKnownObstacles(accepted)
        if let state = states.values.first { throw state.refusal }
        return exchange(&resumed, with: [])
    }

    /// An operator can acknowledge only what the signer has told them.
    private func requireKnownObstacles(_ accepted: String?) throws(SignerError) {
        let (failure, obstacles) = (refusal.take(), Set(states.values.flatMap(\.obstacles)))
        let error = CatchUpState(stage: .blocked(obstacles.sorted())).refusal
        guard obstacles.isEmpty || accepted == error.sentence else { throw error }
        if let failure { throw failure }
    }

    private func catchUp(at place: Int, in term: Term) async throws {
        let (chain, start) = (payments.chains[place], ContinuousClock.now)
        var pause = Self.retryPauses.lowerBound
        while true {
            let consent = states[place]?.consent
            let stage: CatchUpState.Stage?
            do {
                stage = try await attempt(on: chain, in: term, begunAt: start, with: consent)
            } catch {
                stage = .interrupted(SignerError(error).sentence)
            }
            try Task.checkCancellation()
            guard let stage else { return set(nil, at: place) }
            guard states[place]?.consent == consent else { continue }
            set(CatchUpState(stage: stage), at: place)
            if consent != nil { refusal = states[place]?.refusal }
            let retry = ContinuousClock.now + pause
            pause = min(pause * 2, Self.retryPauses.upperBound)
            while states[place]?.consent == nil, stage == .awaitsPerson || .now < retry {
                try await Task.sleep(for: Self.pollInterval * 5)
                if (try? await awaitsCatchUp()) == false { return set(nil, at: place) }
            }
        }
    }

    /// - Returns: nil once the chain has resumed, or `payments recover` has taken over.
    private func attempt(
        on chain: any PayingChain, in term: Term, begunAt start: ContinuousClock.Instant,
        with consent: CatchUpState.Consent?
    ) async throws -> CatchUpState.Stage? {
        _ = try await chain.context.nodes.name()
        let payers = try await chain.payersStoppedByFailover()
        guard !payers.isEmpty else { return nil }
        for payer in payers where consent != nil && !isFenced { try await chain.restartRecovery(of: payer) }
        let earlier = try await importOnAllChains()
        let recovery = Recovery(payments: payments, only: (chain, payers, term))
        let run = RecoveryRun(call: recovery.answer) { _ in }
        let outcome = try await run.importEntries(of: log)
        let obstacles = outcome.obstacles + earlier.filter { !outcome.obstacles.contains($0) }
        guard outcome.hasReachedHead else { return .interrupted(obstacles.joined(separator: " ")) }
        if chain.context.nodes.network == .ethereum, consent != nil || isFenced && obstacles.isEmpty {
            try await awaitPool(of: chain)
        }
        while payments.journal.continuity == .failedOver(.awaitsStandbys), .now < start + Self.timeForStandbys {
            try await Task.sleep(for: Self.pollInterval)
        }
        guard try await awaitsCatchUp() else { return nil }
        var stage: CatchUpState.Stage?
        var unexplained: [String] = []
        for payer in payers {
            do {
                if !obstacles.isEmpty { try await chain.requireExplained(payer) }
                stage = try await resume(payer, on: chain, in: term, despite: obstacles, with: consent)
            } catch let error as SignerError where error.isOf(.needsConfirmation) {
                let all = obstacles + [error.sentence]
                if try await resume(payer, on: chain, in: term, despite: all, with: consent) != nil {
                    unexplained.append(error.sentence)
                }
            }
        }
        return unexplained.isEmpty ? stage : .blocked(obstacles + unexplained)
    }

    /// An ID names one payment across all chains, so none resumes before the others have their lost IDs back.
    ///
    /// - Returns: why that reading was incomplete.
    private nonisolated func importOnAllChains() async throws -> [String] {
        let key = try await payments.bookmarkKey()
        let start = try await payments.journal.read { try $0.bookmarks(key).complete }
        var extract = start.unmatched
        let reading = try await log.read(after: start.position, of: Payments.named(payments.accounts)) {
            extract.append($0)
        }
        guard reading.position != nil else { throw CommandFailure.failed(reading.outages.joined(separator: " ")) }
        let known = try await payments.journal.read { [extract] in try KnownPayments(of: extract, in: $0) }
        if !known.unknownIDs(in: extract).isEmpty { await recordLoss() }
        var stopped: [(any PayingChain, Payer)] = []
        for chain in payments.chains { stopped += try await chain.payersStoppedByFailover().map { (chain, $0) } }
        for page in extract.signaturePages(of: RecoveryStep.pageSize) {
            let signatures = try page.map(ImportedSignature.init)
            for (chain, payer) in stopped {
                let name = try await chain.context.nodes.name()
                let own = signatures.filter { $0.chain == name && $0.sender == payer.address }
                if !own.isEmpty { _ = try await chain.recover(own, of: payer, mayStop: false) }
            }
        }
        return reading.outages + reading.gaps
    }

    private func recordLoss() { hasFoundLoss = true }

    /// A node can hide its pool. A new payment would then take the nonce of such a transaction, and one would be lost.
    private func awaitPool(of chain: any PayingChain) async throws {
        let deadline = ContinuousClock.now + Self.timeForPool
        while .now < deadline {
            let rows = try await payments.journal.read { try $0.accountsWithOnlyLoggedAttempts() }
            guard let row = rows.first(where: { chain.owns($0) }) else { return }
            try await Task.sleep(for: .seconds(1))
            _ = try await chain.survey(chain.context.payer(row.sender))
        }
    }

    /// - Returns: nil if the address has resumed.
    private func resume(
        _ payer: Payer, on chain: any PayingChain, in term: Term, despite obstacles: [String],
        with consent: CatchUpState.Consent?
    ) async throws -> CatchUpState.Stage? {
        let decision = CatchUpState.decision(
            obstacles: obstacles, consent: consent, isFenced: isFenced,
            lostNothing: !hasFoundLoss && payments.journal.continuity == .failedOver(.nothing))
        switch decision {
        case .wait(let stage): return stage
        case .resume(let confirmation):
            _ = try await chain.confirm(payer, confirmation, in: term)
            if consent != nil { resumed.append(payer.address) }
            return nil
        }
    }

    private func awaitsCatchUp() async throws -> Bool {
        try await payments.journal.read { try $0.lastEventBeforeFailover() != nil }
    }

    private func set(_ state: CatchUpState?, at place: Int) {
        let chain = payments.chains[place]
        chain.explainStop(with: state?.refusal)
        defer { payments.journal.record(isCatchingUp: !states.isEmpty) }
        guard exchange(&states[place], with: state)?.stage != state?.stage, let state else { return }
        payments.monitor.logger.warning(
            "the database was restored or has failed over",
            metadata: ["chain": "\(chain.label)", "status": "\(state.refusal.sentence)"])
    }
}

extension PayingChain {
    /// They include addresses that the journal doesn't have, which may have paid from the old primary.
    func payersStoppedByFailover() async throws -> [Payer] {
        let rows = try await context.journal.read { try $0.lastEventBeforeFailover() == nil ? nil : $0.accounts() }
        guard let rows else { return [] }
        let sending = Set(rows.filter { owns($0) && !$0.isRestored }.map(\.sender))
        return context.payers.filter { !sending.contains($0.address) }
    }
}
