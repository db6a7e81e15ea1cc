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
/// Its sweeps are numbered from 1, in the ids `sweep:CHAIN:SYMBOL:ADDRESS:NUMBER`. Their top-ups add `:gas1`, `:gas2`
/// and so on. So the journal tells which sweep is the last, and the next begins only when that is final.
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

    private static let longestNote = 256
    private static let balanceWaits = Duration.milliseconds(500)...Duration.seconds(60)

    private let route: SweepRoute
    private let payer: Payer
    private var plan: SweepPlan
    /// nil until the journal was read.
    private var number: Int?
    private var topUpCount = 0
    private var hasImportedTopUps = false
    private var hasWaited = false
    private var isKnownToHaveGas = false
    private var balanceWait: BalanceWait?
    private(set) var result: SweepResult
    private(set) var phase = Phase.queued
    private(set) var claim = SweepClaim<PricedStep>()
    /// The balance of the asset. Once the sweep is admitted, money that arrives is left for the next.
    private var deposit = Amount.zero
    /// The step that was priced, until it is taken.
    private var pricedStep: SweepPlan.Step?

    init(of payer: Payer, on route: SweepRoute) {
        self.route = route
        self.payer = payer
        plan = SweepPlan(isCoin: route.asset.contract == nil, minimum: route.minimum)
        result = SweepResult(data: payer.wallet.seedData ?? "", address: payer.address.description)
    }

    var rank: SweepRank { SweepRank(hasBegun: plan.hasBegun, size: plan.move?.amount ?? deposit) }

    /// Finds its rank, or that there is nothing to do.
    mutating func survey() async {
        let patience = route.mover.patience
        do {
            try await patience.retrying {
                try await readJournal()
                if case .stop(let outcome) = plan.stepWithoutBalances { return end(with: outcome) }
                guard plan.move == nil else { return hasWaited = true }
                try await readDeposit()
                if !plan.isWorthSweeping(deposit) { end(with: .nothingToSweep) }
            }
        } catch {
            end(after: error)
        }
    }

    /// Finds its claim. A sweep that has nothing to request yet needs no admission, but its claim counts.
    mutating func price() async {
        let patience = route.mover.patience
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
        fail(obstacle.sentence, hint: nil, needsConfirmation: false)
        recordRemainder(reason: obstacle.reason.rawValue, obstacle.sentence)
    }

    /// A wallet with gas stays queued. It needs a smaller top-up or none, so its sweep may still fit the fee budget.
    mutating func leaveIfWithoutGas(because obstacle: SweepObstacle) async {
        guard !plan.hasBegun, !isKnownToHaveGas else { return }
        let patience = route.mover.patience
        do {
            let coins = try await patience.retrying { try await readCoins() }
            if coins == .zero { leave(because: obstacle) } else { isKnownToHaveGas = true }
        } catch {
            end(after: error)
        }
    }

    /// Takes steps until it has to wait, or is over.
    mutating func advance() async {
        let patience = route.mover.patience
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
        switch error {
        case let delay as any NodeDelay where delay.nodePause != nil:
            // The pause outlasts the timeout, so the sweep stays pending.
            phase = .over
            result.problem = delay.sentence
        case let refusal as SignerRefusal:
            let hint = advice.hint(
                for: refusal, topUp: plan.hasRequestedMove ? nil : topUpID(topUpCount), at: route.clock.now)
            fail(refusal.sentence, hint: hint, needsConfirmation: refusal.needsConfirmation)
        case let failure as CommandFailure: fail(failure.sentence, hint: nil, needsConfirmation: false)
        default:
            let error = SignerError(error)
            fail(error.sentence, hint: error.hint, needsConfirmation: error.isOf(.needsConfirmation))
        }
    }

    // MARK: The journal

    private var moveID: String { route.moveID(number ?? 1, of: payer) }

    private func topUpID(_ count: Int) -> String { "\(moveID):gas\(count)" }

    private mutating func readJournal() async throws {
        if number == nil { number = try await route.currentNumber(of: payer) }
        result.move = try await route.mover.find(moveID)
        if let to = result.move?.to, route.names.chain.address(written: to) != route.destination {
            throw CommandFailure.failed(
                """
                An earlier sweep of this deposit, to \(to.quoted), isn't final yet. Run that sweep \
                again.\(advice.wayToCancel)
                """)
        }
        plan.move = try result.move.map { try SweepPlan.Recorded($0, in: route.asset) }
        guard !plan.isCoin, plan.move.map({ [.needsRequest, .lacksCoins].contains($0.stage) }) ?? true else { return }
        // Showing a final payment costs the signer a call to the node.
        if result.topUp?.isFinal == false { result.topUp = try await route.funder.find(topUpID(topUpCount)) }
        while let next = try await route.funder.find(topUpID(topUpCount + 1)) {
            topUpCount += 1
            result.topUp = try await route.isFromEarlierJournal(next) ? nil : next
        }
        plan.topUp = try result.topUp.map { try SweepPlan.Recorded($0, in: route.names.coin) }
    }

    private mutating func renumber() async throws {
        number = nil
        topUpCount = 0
        result.topUp = nil
        plan.topUp = nil
        try await readJournal()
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
            if let topUp = plan.topUp, result.topUp?.goesOn == true, route.order.gasSource != nil {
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
        if phase == .admitted, plan.move == nil {
            guard balance < deposit else { return }
            throw CommandFailure.failed("The node now reports a smaller deposit. Run the command again.")
        }
        deposit = balance
        result.isUnused = deposit == .zero && number == 1 && plan.move == nil
    }

    private func readCoins() async throws -> Amount {
        try await route.chain.context.nodes.requireBalance(of: route.names.coin, heldBy: payer.address)
    }

    /// nil if there is nothing left to price.
    private mutating func readWallet() async throws -> Reading? {
        try await readDeposit()
        if let move = plan.move, deposit < move.amount {
            try await readJournalAfterSurvey()
            guard plan.stepWithoutBalances == nil else { return nil }
        }
        guard plan.isWorthSweeping(deposit) else { return nil }
        if route.order.confirmsJournal { try await route.confirm(payer) }
        // No coins go to a deposit from which this signer may not send.
        try await route.chain.check(payer)
        // That check can import the sweeps of another journal.
        if plan.move == nil, try await route.mover.find(moveID) != nil {
            try await renumber()
            guard plan.stepWithoutBalances == nil, plan.isWorthSweeping(deposit) else { return nil }
        }
        let coins = plan.isCoin ? deposit : try await readCoins()
        // A node refuses to estimate a payment of all coins, because that leaves none for the fee.
        let transfer = try await route.transfer(of: plan.isCoin ? Amount(1) : rank.size, from: payer)
        let reserve: FeeReserve
        do {
            reserve = try await transfer.reserve()
        } catch let error where plan.move != nil && (error as? any NodeDelay)?.nodePause == nil {
            do {
                try await readJournalAfterSurvey()
            } catch let other where (other as? any NodeDelay)?.nodePause == nil {
                throw error // says more than the survey's
            }
            guard plan.move?.stage == .mined else { throw error }
            return nil
        }
        if !plan.isCoin, coins < reserve.usual, !exchange(&hasImportedTopUps, with: true) {
            await route.importTopUps()
            try await readJournal()
        }
        let step = plan.step(deposit: deposit, coins: coins, reserve: reserve.usual, least: reserve.least)
        return Reading(step: step, coins: coins, reserve: reserve, transfer: transfer)
    }

    private mutating func topUp(_ amount: Amount, isNew: Bool) async throws {
        plan.requestedTopUp = isNew ? .new : .repeated
        plan.hasToppedUpForMove = plan.move != nil
        try await route.pay(topUp: topUpID(isNew ? topUpCount + 1 : topUpCount), of: amount, to: payer)
    }

    private mutating func move(_ amount: Amount) async throws {
        plan.hasRequestedMove = true
        _ = try await route.mover.pay(
            moveID, route.asset.text(amount), to: route.destination.description,
            of: .named(route.order.destination.name),
            from: result.address, on: route.names.chain, note: note)
    }

    /// A coin has no top-up that names its wallet in the audit log. A new note would repeat a rejected request.
    private var note: String? {
        if let move = result.move { return move.note }
        let label = "\(route.order.seedType) \(result.data)"
        let isPlain = !result.data.isEmpty && label.utf8.allSatisfy { (0x20...0x7E).contains($0) }
        return plan.isCoin && isPlain && label.count <= Self.longestNote ? label : nil
    }

    private mutating func end(with outcome: SweepPlan.Outcome) {
        phase = .over
        result.state =
            switch outcome {
            case .swept: plan.hasRequestedMove || hasWaited ? .swept : .sweptBefore
            case .nothingToSweep: .empty
            case .moveNotPaid, .topUpNotPaid, .feeRose: .failed
            }
        if outcome == .nothingToSweep, deposit > .zero {
            if deposit < route.minimum {
                let minimum = route.asset.text(route.minimum).withThousands
                recordRemainder(
                    reason: "below_minimum", "Deposits below \(minimum) are skipped. To sweep them, use --min 0.")
            } else {
                recordRemainder(reason: "below_fee", "The fee could be more than the deposit.")
            }
        }
        if outcome == .feeRose { result.problem = "The fee is now higher than the top-up. Run the command again." }
        if outcome == .moveNotPaid, plan.move?.stage == .lacksCoins {
            result.problem =
                "The deposit wallet doesn't have enough to cover the recorded amount and the fee. Run the "
                + "command again when fees are lower.\(advice.wayToCancel)"
        }
    }

    private mutating func recordRemainder(reason: String, _ explanation: String) {
        let amount = WholeUnits(deposit, decimals: route.asset.decimals)
        result.remainder = SweepResult.Remainder(amount: amount, reason: reason, explanation: explanation)
    }

    private var advice: SweepAdvice {
        SweepAdvice(moveID: moveID, seedType: route.order.seedType, seedData: result.data, chain: route.names.chain)
    }

    private mutating func fail(_ sentence: String, hint: String?, needsConfirmation: Bool) {
        phase = .over
        result.state = .failed
        let confirmation = "If no payment from this wallet will be repeated with a previously used ID, add --confirm"
        let wayOut = needsConfirmation && route.chain.context.isExempt(payer) ? confirmation : hint
        result.problem = sentence + (wayOut.map { " Hint: \($0)" } ?? "")
    }
}
