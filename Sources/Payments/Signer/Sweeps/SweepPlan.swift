// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// Decides the next step for one deposit. It has no I/O.
///
/// A sweep is a *move* of the deposit, and for a token perhaps a *top-up* before it. Both are payments with ids, which
/// the journal pays at most once. A step that the journal has is only ever repeated with its recorded amount.
struct SweepPlan {
    /// A step as the journal has it.
    struct Recorded: Equatable {
        enum Stage {
            /// It continues by itself.
            case underWay
            /// It would continue by itself, but its wallet has too few coins for the fee.
            case lacksCoins
            /// It is neither paid nor under way, but its id can be requested again.
            case needsRequest
            case mined
            /// It will never be paid.
            case ended
        }

        let stage: Stage
        let amount: Amount
        let isFinal: Bool
    }

    /// What to do now.
    enum Step: Equatable {
        case wait
        /// - Parameter isNew: false to request the last top-up again.
        case topUp(Amount, isNew: Bool)
        case move(Amount)
        case stop(Outcome)
    }

    /// The last top-up that this run has requested.
    enum TopUpRequest {
        case none
        /// One that the journal had, with its recorded amount.
        case repeated
        case new
    }

    /// How a sweep ends in this run.
    enum Outcome: Equatable {
        case swept
        case nothingToSweep
        case moveNotPaid
        case topUpNotPaid
        /// The top-up of this run no longer covers the fee.
        case feeRose
        /// Its recorded move is more than the credited deposits.
        case notCredited
    }

    /// A deposit with this many times its fee gets no more coins, whatever a node says.
    private static let mostReserves: UInt64 = 4

    let isCoin: Bool
    /// A smaller deposit stays where it is.
    let minimum: Amount
    /// The most that may leave a watched address.
    var cap: Amount?
    var move: Recorded?
    /// The last one of this sweep.
    var topUp: Recorded?
    /// A run requests each step once, so that it can't keep paying, or keep being refused.
    var hasRequestedMove = false
    var requestedTopUp = TopUpRequest.none
    /// Whether that top-up came after the move was in the journal.
    var hasToppedUpForMove = false

    /// The step, if the journal alone decides it.
    var stepWithoutBalances: Step? {
        switch move?.stage {
        case .underWay: return .wait
        case .lacksCoins: return isToppingUp ? .wait : nil
        case .mined: return .stop(.swept)
        case .ended: return .stop(.moveNotPaid)
        case .needsRequest, nil: break
        }
        if hasRequestedMove { return .stop(.moveNotPaid) }
        return isToppingUp ? .wait : nil
    }

    private var hasRequestedTopUp: Bool { requestedTopUp != .none }

    private var isToppingUp: Bool { topUp?.stage == .underWay || topUp?.stage == .lacksCoins }

    /// Whether the journal has its move, or gas was sent for it.
    var hasBegun: Bool { move != nil || isToppingUp || topUp?.stage == .mined }

    func isWorthSweeping(_ deposit: Amount) -> Bool {
        move != nil || deposit > .zero && (hasBegun || deposit >= minimum)
    }

    /// How much a fee may rise between a top-up and its move.
    static func margin(on fee: Amount) -> Amount { fee.divided(by: 4).quotient }

    /// - Parameters:
    ///   - deposit: the balance of the asset.
    ///   - coins: the balance of the chain's coin.
    ///   - reserve: the coins that the move needs now, beside its amount.
    ///   - least: the same at the lowest price that is enough.
    func step(deposit: Amount, coins: Amount, reserve: Amount, least: Amount) -> Step {
        if let step = stepWithoutBalances { return step }
        guard isWorthSweeping(deposit) else { return .stop(.nothingToSweep) }
        if let move, let cap, move.amount > cap { return .stop(.notCredited) }
        let withMargin = reserve + Self.margin(on: reserve)
        if let move, move.stage == .lacksCoins {
            // The refusal can be from an earlier run, and no top-up replaces a missing part of the deposit.
            guard deposit >= move.amount + (isCoin ? least : .zero) else { return .stop(.moveNotPaid) }
            if isCoin { return .wait }
        }
        guard !isCoin else {
            if let move { return .move(move.amount) }
            return deposit > withMargin ? .move(deposit.reduced(by: withMargin)) : .stop(.nothingToSweep)
        }
        // A lower price is better than a second top-up, which has to wait until the first is final.
        let acceptsLowerPrice = topUp?.stage == .mined && move?.stage != .lacksCoins
        guard coins >= (acceptsLowerPrice ? least : reserve) else { return step(toAdd: withMargin.reduced(by: coins)) }
        guard move?.stage == .lacksCoins else { return .move(move?.amount ?? deposit) }
        // The node wants more than the estimate, as on an unknown rollup. A top-up of this run may have cured that.
        if hasToppedUpForMove, topUp?.stage == .mined { return .wait }
        return coins < withMargin.times(Self.mostReserves) ? step(toAdd: withMargin) : .wait
    }

    private func step(toAdd missing: Amount) -> Step {
        guard let topUp else { return hasRequestedTopUp ? .stop(.topUpNotPaid) : .topUp(missing, isNew: true) }
        if topUp.stage == .needsRequest {
            return hasRequestedTopUp ? .stop(.topUpNotPaid) : .topUp(topUp.amount, isNew: false)
        }
        // Until then, the balance may be from a node that hasn't seen the top-up.
        guard topUp.isFinal else { return .wait }
        guard hasRequestedTopUp else { return .topUp(missing, isNew: true) }
        guard topUp.stage == .mined else { return .stop(.topUpNotPaid) }
        // A repeated top-up can turn out to be one that another journal has paid for an earlier sweep.
        return requestedTopUp == .repeated ? .topUp(missing, isNew: true) : .stop(.feeRose)
    }
}
