// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Intent
package import Logging
package import NodeAccess
import PaymentJournal
package import PaymentLists
import QuotedText
package import Rules
import Session
package import SignerAPI
package import SignerClient

/// What `renclave sweep` is asked to do.
package struct SweepOrder: Sendable {
    /// A wallet in the rules, with its proven address.
    package typealias Wallet = (name: String, source: WalletSource, address: String)

    let symbol: String
    let seedType: String
    let destination: Wallet
    /// See ``SweepScope/namedWallets``.
    let namedWallets: [WalletOrigin]
    /// It pays the top-ups.
    package var gasSource: Wallet?
    /// A running signer that sends for that wallet; nil if the signer inside the command does.
    package var gasSigner: SignerClient?
    /// In whole units. nil is 1 for a known stablecoin, and otherwise 0.
    package var minimum: String?
    /// Whether an operator vouches for the journal of each deposit, as with `payments confirm`.
    package var confirmsJournal = false

    package init(symbol: String, seedType: String, destination: Wallet, rules: SigningRules) {
        self.symbol = symbol
        self.seedType = seedType
        self.destination = destination
        namedWallets = rules.names.wallets.compactMap { rules.wallet(named: $0.name)?.origin }
    }
}

/// What became of one deposit in one run.
package struct SweepResult: Sendable {
    /// For programs.
    package enum State: String, Sendable {
        case swept
        /// An earlier run's sweep is mined, but not final. So no new one has begun.
        case sweptBefore = "swept_before"
        case empty
        /// The time was over. The same command continues it.
        case pending
        case failed
    }

    /// A deposit that was left on purpose.
    package struct Remainder: Sendable {
        package let amount: WholeUnits
        /// For programs.
        package let reason: String
        package let explanation: String
    }

    /// The wallet's `seed_data`.
    package let data: String
    package let address: String
    package internal(set) var state = State.pending
    /// The last payment of coins for its fee.
    package internal(set) var topUp: ReportedPayment?
    /// The payment of the deposit itself.
    package internal(set) var move: ReportedPayment?
    /// Why it has failed or is delayed, unless one of its payments tells that.
    package internal(set) var problem: String?
    /// What stays in the wallet because its sweep didn't begin or continue.
    package internal(set) var remainder: Remainder?
    /// Whether the wallet holds none of the asset, and the journal has no sweep of it.
    var isUnused = false
}

/// One run of `renclave sweep`.
package struct SweepRun {
    /// Each address of a signer holds a lock on a file, so one sweeps only so many deposits.
    private static let batchSize = 100

    private let order: SweepOrder
    private var options: SignerOptions
    private let client: WalletClient
    private let logger: Logger
    private let patience: NodePatience
    private var isOnePass = false
    /// What the unfinished sweeps of earlier batches still need of the budgets.
    private var claims: [SweepClaim<PricedStep>] = []

    /// - Parameter options: with one chain. Its wallets are those beside the deposits.
    package init(
        _ order: SweepOrder, options: SignerOptions, client: WalletClient, logger: Logger, patience: NodePatience
    ) {
        self.order = order
        self.options = options
        self.client = client
        self.logger = logger
        self.patience = patience
    }

    /// Sweeps in the order of ``SweepRank``, until each deposit is mined, is left or has failed.
    ///
    /// - Parameters:
    ///   - progress: gets how many deposits of a long list have been read.
    ///   - report: gets each result once, as soon as its batch is over.
    /// - Returns: one result for each deposit, in their order.
    package mutating func sweep(
        _ deposits: [String], progress: (Int) -> Void, report: ([SweepResult]) throws -> Void
    ) async throws -> [SweepResult] {
        isOnePass = patience.timeLeft <= .zero
        let isOneBatch = deposits.count <= Self.batchSize
        var results: [SweepResult] = []
        results.reserveCapacity(deposits.count)
        var open: [(place: Int, rank: SweepRank)] = []
        for some in deposits.pages(of: Self.batchSize) {
            var ended: [SweepResult] = []
            for sweep in try await runBatch(of: some, onlySurveying: !isOneBatch) {
                if isOneBatch || sweep.phase == .over {
                    ended.append(sweep.result)
                } else {
                    open.append((results.count, sweep.rank))
                }
                results.append(sweep.result)
            }
            try report(ended)
            if !isOneBatch { progress(results.count) }
        }
        let ranked = open.sorted { $0.rank < $1.rank }.map(\.place)
        // Smaller deposits must not use the budget that a larger one is waiting for.
        var hasQueue = false
        for (count, places) in ranked.pages(of: Self.batchSize).enumerated() {
            if !hasQueue, isOnePass || patience.timeLeft > .zero {
                let isLast = (count + 1) * Self.batchSize >= open.count
                let sweeps = try await runBatch(of: places.map { deposits[$0] }, onlySurveying: false, isLast: isLast)
                for (place, sweep) in zip(places, sweeps) { results[place] = sweep.result }
                hasQueue = sweeps.contains { $0.phase == .queued }
            }
            try report(places.map { results[$0] })
        }
        return results
    }

    private mutating func runBatch(
        of deposits: [String], onlySurveying: Bool, isLast: Bool = true
    ) async throws -> [DepositSweep] {
        var own = options
        own.wallets = deposits.map { WalletSource(seedType: order.seedType, seedData: $0, strength: nil) } + own.wallets
        own.sending.sweep = SweepScope(
            symbol: order.symbol, namedWallets: order.namedWallets, depositReadings: LogReadings(clock: own.clock))
        // A signer that stops at once must not start on the journal's open payments.
        if onlySurveying { own.sending.gate = SendingGate() }
        let (route, sweeps) = try await Signer.withSigner(own, client: client, logger: logger) { signer in
            let route = try await SweepRoute(
                order, signer.calls.terms, through: SignerClient(signer, patience: patience))
            var batch = SweepBatch(route.chain.context.payers.prefix(deposits.count), on: route)
            await batch.survey()
            batch.earlierClaims = claims
            if !onlySurveying { try await batch.finish(isLast: isLast, isOnePass: isOnePass) }
            claims = batch.claims
            return (route, batch.sweeps)
        }
        let context = route.chain.context
        options.sending.openJournal = context.journal
        for payer in context.payers.prefix(deposits.count) {
            context.journal.release(payer.address, on: route.names.chain)
        }
        return sweeps
    }
}

extension Deposit {
    /// Turns the results of deposits that were probably misread into failures.
    ///
    /// - Parameter results: one for each deposit.
    /// - Returns: one message for each kind of oddity among those.
    package static func failMisread(_ deposits: [Deposit], in results: inout [SweepResult]) -> [String] {
        Oddity.allCases.compactMap { oddity in
            let places = deposits.indices.filter { deposits[$0].oddity == oddity }
            guard let first = places.first, places.allSatisfy({ results[$0].isUnused }) else { return nil }
            func problem(at place: Int) -> String {
                "The seed data \(deposits[place].data.shown) names an unused wallet, and \(oddity.explanation) "
                    + "If it is right as it is, add --exact."
            }
            for place in places {
                results[place].state = .failed
                results[place].problem = problem(at: place)
            }
            return problem(at: first) + (places.count > 1 ? " The same applies to \(places.count - 1) more." : "")
        }
    }
}

extension DepositList {
    /// Whether it has wallets, and none of them shows a sign of use.
    package func isUnused(in results: [SweepResult]) -> Bool {
        let others = Set(results.lazy.filter { !$0.isUnused }.map(\.data))
        return !deposits.isEmpty && !deposits.contains { others.contains($0.data) }
    }
}
