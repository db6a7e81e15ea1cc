// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentLists
import QuotedText
import Session
import SignerAPI
import SignerClient
import TextFormats
import Timing

/// Carries out the ``SweepPlan`` of one deposit.
///
/// The journal's ``SweepID``s tell which sweep is the last, and the next begins only when that is final.
struct DepositSweep: Sendable {
    enum Phase {
        /// It requests nothing until ``SweepAdmission`` lets it.
        case queued
        case admitted, over
    }

    /// What the node says about a deposit wallet, and the step that follows.
    private struct Reading {
        let step: SweepPlan.Step
        let coins: Amount
        let reserve: FeeReserve
        let transfer: any ResolvedTransfer
    }

    private static let surveyLifetime = Duration.seconds(60)
    private static let balanceWaits = Duration.milliseconds(500)...Duration.seconds(60)

    private let route: SweepRoute
    private let payer: Payer
    private var plan: SweepPlan
    private var history = SweepHistory(steps: [], others: [])
    /// nil while the journal has no sweep to continue, and the deposit wasn't found worth a new one.
    private var number: Int64?
    /// The last one that the journal has for this sweep.
    private var topUpID: SweepID?
    private var hasWaited = false
    private var isKnownToHaveGas = false
    private var isChecked = false
    /// When the survey read the deposit, until the first pricing.
    private var surveyTime: Instant?
    private var balanceWait: BalanceWait?
    private(set) var result: SweepResult
    private(set) var phase = Phase.queued
    private(set) var claim = SweepClaim<PricedStep>()
    /// The balance of the asset, or its credited part. Once the sweep is admitted, new money is left for the next.
    private var deposit = Amount.zero
    /// What stays on a watched address.
    private var rest: (amount: Amount, cause: SweepCap.Cause)?
    /// The step that was priced, until it is taken.
    private var pricedStep: SweepPlan.Step?

    init(of payer: Payer, on route: SweepRoute) {
        self.route = route
        self.payer = payer
        plan = SweepPlan(isCoin: route.asset.contract == nil, minimum: route.minimum)
        result = SweepResult {
            $0.data = payer.wallet.seedData ?? ""
            $0.address = payer.address.description
        }
    }

    var rank: SweepRank { SweepRank(hasBegun: plan.hasBegun, size: plan.move?.amount ?? deposit) }

    /// Finds its rank, or that there is nothing to do.
    mutating func survey() async {
        let patience = route.patience
        do {
            try await patience.retrying {
                try await readJournal()
                if case .stop(let outcome) = plan.stepWithoutBalances { return end(with: outcome) }
                guard plan.move == nil else { return hasWaited = true }
                try await readDeposit()
                surveyTime = route.clock.instant
                if !plan.isWorthSweeping(deposit) { end(with: .nothingToSweep) }
            }
        } catch {
            end(after: error)
        }
    }

    /// Asks only the chain, because the journal may be new.
    mutating func readUse() async throws {
        let (nodes, address, assets) = (route.chain.context.nodes, payer.address, route.names.heldAssets)
        let isUsed = try await route.patience.retrying { try await nodes.wasUsed(address, for: assets) }
        result.isUnused = !isUsed
    }

    /// Finds its claim. A sweep that has nothing to request yet needs no admission, but its claim counts.
    mutating func price() async {
        let patience = route.patience
        do {
            let step = try await patience.retrying { try await priceNextStep() }
            switch step {
            case .stop(let outcome): end(with: outcome)
            case .wait: phase = .admitted
            case .topUp, .move: break
            }
            pricedStep = step
        } catch {
            end(after: error)
        }
    }

    mutating func admit() { phase = .admitted }

    mutating func leave(because obstacle: SweepObstacle) {
        fail(obstacle.sentence, hint: nil)
        result.leave(deposit, of: route.asset, reason: obstacle.reason.rawValue, obstacle.sentence)
    }

    /// A wallet with gas stays queued. It needs a smaller top-up or none, so its sweep may still fit the fee budget.
    mutating func leaveIfWithoutGas(because obstacle: SweepObstacle) async {
        guard !plan.hasBegun, !isKnownToHaveGas else { return }
        let patience = route.patience
        do {
            let coins = try await patience.retrying { try await readCoins() }
            if coins == .zero { leave(because: obstacle) } else { isKnownToHaveGas = true }
        } catch {
            end(after: error)
        }
    }

    /// Takes steps until it has to wait, or is over.
    mutating func advance() async {
        let patience = route.patience
        do {
            while phase == .admitted {
                let priced = pricedStep.take()
                let step = if let priced { priced } else { try await patience.retrying { try await nextStep() } }
                switch step {
                case .wait: return hasWaited = true
                case .topUp where priced == nil: phase = .queued
                case .topUp(let amount, let isNew): try await topUp(amount, isNew: isNew)
                case .move(let amount): try await move(amount)
                case .stop(let outcome): end(with: outcome)
                }
            }
        } catch {
            end(after: error)
        }
    }

    mutating func end(after error: any Error) {
        result.cause = (error as? SignerRefusal)?.reason ?? (error as? SignerError)?.reason
        switch error {
        case let delay as any NodeDelay where delay.nodePause != nil:
            // The pause outlasts the timeout, so the sweep stays pending.
            phase = .over
            result.problem = delay.sentence
        case let refusal as SignerRefusal:
            let topUp = plan.hasRequestedMove ? nil : topUpID?.text
            let hint = advice.hint(for: refusal, topUp: topUp, at: route.clock.now)
            fail(refusal.sentence, hint: hint)
        case let failure as CommandFailure: fail(failure.sentence, hint: nil)
        default:
            let error = SignerError(error)
            fail(error.sentence, hint: error.hint)
        }
    }

    // MARK: The journal

    /// - Parameter count: 0 for the move.
    private func id(ofTopUp count: Int) throws -> SweepID {
        guard let number else { throw SignerError(.failed, .internal, "The sweep has no ID yet.") }
        return SweepID(deposit: route.name(of: payer), number: number, topUp: count)
    }

    private mutating func readJournal() async throws {
        let record = number == nil ? try await route.settledRecord(of: payer) : nil
        history = try await route.history(of: payer)
        if number == nil { number = try await route.unfinishedSweep(in: history, record, of: payer) }
        if number != nil { result.move = try await route.find(id(ofTopUp: 0)) }
        if let to = result.move?.to, route.names.chain.address(written: to) != route.destination {
            throw CommandFailure.failed(
                """
                An earlier sweep of this deposit, to \(to.quoted), isn't final yet. Run that sweep \
                again.\(advice.wayToCancel)
                """)
        }
        plan.move = try result.move.map { try SweepPlan.Recorded($0, in: route.asset) }
        guard !plan.isCoin, plan.move.map({ [.needsRequest, .lacksCoins].contains($0.stage) }) ?? true else { return }
        if let last = history.topUp(forSweep: number), last != topUpID {
            result.topUp = try await route.find(topUp: last, forSweep: number)
            topUpID = last
        } else if let topUpID, result.topUp?.isFinal == false {
            result.topUp = try await route.find(topUpID)
        }
        plan.topUp = try result.topUp.map { try SweepPlan.Recorded($0, in: route.names.coin) }
    }

    /// A survey doesn't, because its engine may stop a moment later.
    private func resumeOpenSteps() {
        for step in [result.move, result.topUp] { route.resume(step, of: payer) }
    }

    /// The signer retries a move by itself, so that may have just been mined.
    private mutating func readJournalAfterSurvey() async throws {
        try await route.clock.pause(for: .sameSurvey) // or the survey could reuse a head from before that block
        var failure: (any Error)?
        do { _ = try await route.chain.lookUpMore(for: payer) } catch { failure = error }
        try await readJournal() // a survey that fails keeps what it has found
        if let failure, plan.move?.stage != .mined { throw failure }
    }

    // MARK: The claim

    private static func isSigned(_ payment: ReportedPayment?) -> Bool {
        guard let payment else { return false }
        return [.sent, .stuck, .mined].contains(payment.state) && !payment.hasExpiredTooOften
    }

    private mutating func priceNextStep() async throws -> SweepPlan.Step {
        try await readJournal()
        resumeOpenSteps()
        claim = SweepClaim()
        if let step = plan.stepWithoutBalances, step != .wait || Self.isSigned(result.move) { return step }
        guard let reading = try await readWallet() else { return plan.stepWithoutBalances ?? .stop(.nothingToSweep) }
        var transfer = reading.transfer
        switch reading.step {
        case .stop: return reading.step
        case .move(let amount):
            if plan.isCoin { transfer = try await route.transfer(of: amount, from: payer) }
            claim.move = try route.move(transfer.content(reading.reserve.sample(reading.coins)), from: payer)
            return reading.step
        case .topUp(let amount, _): claim.topUp = try await route.topUp(of: amount, for: payer)
        case .wait:
            if plan.isCoin { transfer = try await route.transfer(of: rank.size, from: payer) }
            if let topUp = plan.topUp, result.topUp?.goesOn == true, route.order.gasFrom != nil {
                claim.topUp = try await route.topUp(of: topUp.amount, for: payer)
            }
        }
        guard !Self.isSigned(result.move) else { return reading.step }
        var move = try route.move(transfer.content(reading.reserve.sample(reading.reserve.usual)), from: payer)
        move.feeMargin = SweepPlan.margin(on: move.use.intent?.fee?.amount ?? .zero)
        claim.move = move
        return reading.step
    }

    private mutating func reduceClaim() {
        if Self.isSigned(result.topUp) { claim.topUp = nil }
        if Self.isSigned(result.move) { claim.move = nil }
        claim.awaitsApproval = [result.topUp, result.move].contains {
            $0?.state == .waiting && $0?.reason == Reason.approvalRequired.rawValue
        }
    }

    // MARK: The steps

    private mutating func nextStep() async throws -> SweepPlan.Step {
        try await readJournal()
        resumeOpenSteps()
        reduceClaim()
        if let step = plan.stepWithoutBalances { return step }
        let steps = [plan.move, plan.topUp]
        var length = Self.balanceWaits.lowerBound
        if let last = balanceWait, last.steps == steps {
            guard route.clock.instant >= last.start + last.length else { return .wait }
            length = min(last.length * 2, Self.balanceWaits.upperBound)
        }
        guard let step = try await readWallet()?.step else { return plan.stepWithoutBalances ?? .stop(.nothingToSweep) }
        balanceWait = step == .wait ? BalanceWait(steps: steps, length: length, start: route.clock.instant) : nil
        return step
    }

    private mutating func readDeposit() async throws {
        let balance = try await route.chain.context.nodes.requireBalance(of: route.asset, heldBy: payer.address)
        let cap = try await route.cap(of: payer, for: result.move, balance: balance)
        let isFixed = phase == .admitted && plan.move == nil
        if isFixed, balance < deposit {
            throw CommandFailure.failed("The node now reports a smaller deposit. Run the command again.")
        }
        plan.cap = cap?.amount
        deposit = plan.move == nil ? min(isFixed ? deposit : balance, cap?.amount ?? balance) : balance
        rest = cap.map { (balance.reduced(by: $0.amount), $0.cause) }
        result.isUnused = balance == .zero && history.isEmpty
        guard number == nil, plan.isWorthSweeping(deposit) else { return }
        // After the balance, which can show that an earlier sweep has been mined.
        let block = try await route.chain.head()
        number = history.newNumber(atBlock: block)
    }

    private func readCoins() async throws -> Amount {
        try await route.chain.context.nodes.requireBalance(of: route.names.coin, heldBy: payer.address)
    }

    /// nil if there is nothing left to price.
    private mutating func readWallet() async throws -> Reading? {
        // On an EVM chain, the estimate fails if the tokens have left since the survey.
        let isRecent = surveyTime.take().map { route.clock.instant < $0 + Self.surveyLifetime } ?? false
        let reliesOnSurvey = isRecent && !plan.isCoin && !plan.hasBegun && route.names.chain.evmID != nil
        if !reliesOnSurvey { try await readDeposit() }
        if let move = plan.move, deposit < move.amount {
            try await readJournalAfterSurvey()
            guard plan.stepWithoutBalances == nil else { return nil }
        }
        guard plan.isWorthSweeping(deposit) else { return nil }
        // No coins go to a deposit from which this signer may not send.
        if !isChecked { try await route.chain.check(payer) }
        isChecked = true
        let coins = plan.isCoin ? deposit : try await readCoins()
        // A node refuses to estimate a payment of all coins, because that leaves none for the fee.
        let transfer = try await route.transfer(of: plan.isCoin ? Amount(1) : rank.size, from: payer)
        let reserve: FeeReserve
        do {
            reserve = try await transfer.reserve()
        } catch let error where reliesOnSurvey && (error as? any NodeDelay)?.nodePause == nil {
            return try await readWallet()
        } catch let error where plan.move != nil && (error as? any NodeDelay)?.nodePause == nil {
            do {
                try await readJournalAfterSurvey()
            } catch let other where (other as? any NodeDelay)?.nodePause == nil {
                throw error // says more than the survey's
            }
            guard plan.move?.stage == .mined else { throw error }
            return nil
        }
        let step = plan.step(deposit: deposit, coins: coins, reserve: reserve.usual, least: reserve.least)
        return Reading(step: step, coins: coins, reserve: reserve, transfer: transfer)
    }

    private mutating func topUp(_ amount: Amount, isNew: Bool) async throws {
        plan.requestedTopUp = isNew ? .new : .repeated
        plan.hasToppedUpForMove = plan.move != nil
        var requested = try history.unused(from: id(ofTopUp: 1))
        if !isNew, let topUpID { requested = topUpID }
        let note = isNew ? newNote : result.topUp?.note
        try await route.pay(topUp: requested, of: amount, to: payer, note: note)
    }

    private mutating func move(_ amount: Amount) async throws {
        plan.hasRequestedMove = true
        // A new note would repeat a rejected request.
        let note = if let move = result.move { move.note } else { newNote }
        try await route.pay(move: id(ofTopUp: 0), of: amount, from: payer, note: note)
    }

    /// A coin has no top-up that names its wallet in the audit log.
    private var newNote: String? {
        if plan.cap != nil { return SweepNote.credited(type: route.seedType, data: result.data) }
        return plan.isCoin ? SweepNote.label(type: route.seedType, data: result.data) : nil
    }

    private mutating func end(with outcome: SweepPlan.Outcome) {
        phase = .over
        result.state =
            switch outcome {
            case .swept: plan.hasRequestedMove || hasWaited ? .swept : .sweptBefore
            case .nothingToSweep: .empty
            case .moveNotPaid, .topUpNotPaid, .feeRose, .notCredited: .failed
            }
        result.problem = advice.problem(after: outcome, ofMove: plan.move?.stage) ?? result.problem
        guard result.state != .failed else { return }
        let unswept = outcome == .nothingToSweep ? deposit : .zero
        result.leave(unswept, besides: rest, of: route.asset, minimum: route.minimum)
    }

    private var advice: SweepAdvice {
        SweepAdvice(
            moveID: (try? id(ofTopUp: 0).text) ?? "ID", seedType: route.seedType, seedData: result.data,
            chain: route.names.chain, isInCommand: route.chain.context.options.gate != nil)
    }

    private mutating func fail(_ sentence: String, hint: String?) {
        phase = .over
        result.state = .failed
        result.problem = sentence + (hint.map { " Hint: \($0)" } ?? "")
    }
}
