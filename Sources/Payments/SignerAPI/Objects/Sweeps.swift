// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// The request of `POST sweeps`.
package struct SweepOrder: APIObject {
    package static var name: String? { "Sweep" }
    /// The most deposits in one order.
    package static let mostDeposits = 500_000

    package var symbol = ""
    package var deposits: [String] = []
    package var seedType: String?
    package var to = ""
    package var gasFrom: String?
    package var minimum: String?
    package var chain: String?
    package var caller: String?
    package var timeout: Int64?
    package var onlyAddresses = false
    package var onlyUse = false
    package var movesUncredited = false

    package static let members: [Member<Self>] = [
        Member(\.symbol, "symbol", Forms.term, "The asset, by its symbol in the rules."),
        Member(\.deposits, "deposits", List(Text(), 0...mostDeposits), "The seed data of each deposit wallet."),
        Member(\.seedType, "seed_type", Text().optional, "The seed type of those wallets. Defaults to `deposit`."),
        Member(\.to, "to", Forms.term, "The name in the rules of the wallet that receives the deposits."),
        Member(
            \.gasFrom, "gas_from", Forms.term.optional,
            "The name of the wallet that pays the top-ups. It must be one of the signer's wallets."),
        Member(
            \.minimum, "min", Forms.term.optional,
            "Skip deposits smaller than this number, such as `20`. Defaults to 1 for a known stablecoin, otherwise 0."),
        Member(
            \.chain, "chain", Forms.term.optional,
            "The chain. Required if the rules have the asset on more than one of the signer's chains."),
        Member(\.caller, "caller", Text().optional, "Refuse the job unless the signer's caller has this name."),
        Member(
            \.timeout, "timeout", Forms.count.optional,
            "How many seconds to wait for blocks, approvals and the node. Defaults to 3600, and is at most a day."),
        Member(\.onlyAddresses, "only_addresses", TrueOrAbsent(), "Report each wallet's address, and sweep nothing."),
        Member(
            \.onlyUse, "only_use", TrueOrAbsent(),
            "Sweep nothing, and set `unused` for each wallet that has no history on the chain and holds no asset."),
        Member(
            \.movesUncredited, "uncredited", TrueOrAbsent(),
            "Sweep whole balances, although another signer watches these wallets. It can then miss deposits."),
    ]

    package init() {}
}

/// The response of `POST sweeps` and `GET sweeps/ID`.
package struct SweepProgress: APIObject {
    package static var name: String? { "SweepJob" }

    package var id = ""
    package var isDone = false
    package var readCount: Int64 = 0
    package var finishedCount: Int64?
    package var awaitsApproval = false
    package var sweeps: [SweepResult] = []
    package var notice: String?
    package var error: SignerRefusal?

    package static let members: [Member<Self>] = [
        Member(\.id, "id", Text(), "The job's ID. The signer forgets it at a restart, or some minutes after its end."),
        Member(\.isDone, "done", Truth(), "True if the job has ended, and no more results follow these."),
        Member(\.readCount, "read", Forms.count, "How many wallets the job has read."),
        Member(
            \.finishedCount, "finished", Forms.count.optional,
            "How many wallets the job has finished with. Their results can follow later."),
        Member(
            \.awaitsApproval, "awaits_approval", TrueOrAbsent(), "True while the job only waits for approvals."),
        Member(
            \.sweeps, "sweeps", List(Nested<SweepResult>()),
            "Up to 1,000 more results, in the order in which the job has finished with their wallets."),
        Member(\.notice, "notice", Text().optional, "Why the job last had to wait: for a node, or in a freeze."),
        Member(\.error, "error", SignerRefusal.form.optional, "Why the job has ended early."),
    ]

    package init() {}
}

/// What became of one deposit in one job.
package struct SweepResult: APIObject {
    /// For programs.
    package enum State: String, CaseIterable, Sendable {
        case swept
        /// An earlier job's sweep is mined, but not final. So no new one has begun.
        case sweptBefore = "swept_before"
        case empty
        /// The time was over. The same order continues it.
        case pending
        case failed
    }

    package var data = ""
    package var address = ""
    package var state = State.pending
    package var topUp: ReportedPayment?
    package var move: ReportedPayment?
    package var problem: String?
    package var left: String?
    package var reason: String?
    package var explanation: String?
    package var isUnused = false
    /// The reason of its problem. The API doesn't have this.
    package var cause: String?

    package static let members: [Member<Self>] = [
        Member(\.data, "seed_data", Text(), "The wallet's seed data."),
        Member(\.address, "address", Text(), "The wallet's address."),
        Member(\.state, "state", Forms.choice(State.self), "To continue a `pending` or `failed` one, sweep it again."),
        Member(\.topUp, "top_up", Forms.payment.optional, "The last payment of coins for its fee."),
        Member(\.move, "payment", Forms.payment.optional, "The payment of the deposit itself."),
        Member(\.problem, "error", Text().optional, "Why it has failed or is delayed, unless a payment explains that."),
        Member(\.left, "left", Text().optional, "The amount that was left in the wallet on purpose, with its symbol."),
        Member(
            \.reason, "reason", Text().optional,
            "Why: `below_minimum`, `below_fee`, `uncredited`, `unexplained`, `earlier_sweep` or an error reason."),
        Member(\.explanation, "explanation", Text().optional, "The same, for people."),
        Member(
            \.isUnused, "unused", TrueOrAbsent(),
            "True if it's empty, and the journal has no sweep of it. With `only_use`, the chain decides."),
    ]

    package init() {}
}

extension Forms {
    fileprivate static var payment: Custom<ReportedPayment> {
        Custom("Payment", ReportedPayment.schema) { node throws(RequestError) in
            try ReportedPayment(node)
        } write: {
            $0.written
        }
    }
}
