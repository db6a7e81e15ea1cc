// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Intent
package import Logging
import Networks
import Session

/// What `renclave sweep` is asked to do.
package struct SweepOrder: Sendable {
    let symbol: String
    let seedType: String
    /// A wallet in the rules, with its proven address.
    let destination: (name: String, address: String)
    /// The proven address that pays the top-ups.
    package var gasAddress: String?
    /// A running signer that sends for that address; nil if the signer inside the command does.
    package var gasSigner: SignerClient?
    /// In whole units.
    package var minimum = "0"
    /// Whether an operator vouches for the journal of each deposit, as with `payments confirm`.
    package var confirmsJournal = false

    package init(symbol: String, seedType: String, destination: (name: String, address: String)) {
        self.symbol = symbol
        self.seedType = seedType
        self.destination = destination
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
    /// Whether the wallet holds none of the asset, and the journal has no sweep of it.
    var isUnused = false
}

extension Signer {
    /// Each address of a signer holds a lock on a file, so one sweeps only so many deposits.
    package static let mostDeposits = 100
    /// How many deposits call the node at a time.
    private static let sweepWidth = 8
    private static let sweepPauses = Duration.milliseconds(100)...Duration.seconds(2)

    /// Sweeps deposits with a signer of their own, until each is mined or has failed.
    ///
    /// - Parameter options: with one chain. Its wallets are those beside the deposits.
    package static func sweep(
        _ deposits: [String], _ order: SweepOrder, options: SignerOptions, client: WalletClient, logger: Logger,
        patience: NodePatience
    ) async throws -> [SweepResult] {
        let wallets = deposits.map { WalletSource(seedType: order.seedType, seedData: $0, strength: nil) }
        var options = options
        options.wallets = wallets + options.wallets
        return try await withSigner(options, client: client, logger: logger) { signer, url in
            guard let terms = signer.paymentCalls?.terms else {
                throw CommandFailure.misuse("A sweep requires --node.")
            }
            let mover = try SignerClient(url: url, from: "The signer's URL", patience: patience)
            let route = try await route(of: order, terms, through: mover)
            var sweeps = route.chain.context.payers.prefix(deposits.count).map { DepositSweep(of: $0, on: route) }
            var pause = sweepPauses.lowerBound
            while true {
                await advance(&sweeps)
                guard sweeps.contains(where: { !$0.isOver }), patience.timeLeft > .zero else {
                    return sweeps.map(\.result)
                }
                try await Task.sleep(for: pause)
                pause = min(pause * 2, sweepPauses.upperBound)
            }
        }
    }

    private static func route(
        of order: SweepOrder, _ terms: PaymentTerms, through client: SignerClient
    ) async throws -> DepositSweep.Route {
        let chain = terms.payments.chains[0]
        let names: ChainNames
        do {
            try terms.payments.journal.requireDurable()
            let name = try await client.patience.retrying { try await chain.context.nodes.chain() }
            names = try await terms.rules.names(on: name)
        } catch let error as SignerError {
            throw CommandFailure.failed(error.sentence, hint: error.hint)
        }
        let assets = names.currencies.filter { $0.symbol == order.symbol }
        guard assets.count == 1 else {
            throw CommandFailure.failed(
                "The rules have no asset \(order.symbol.quoted) on \(names.chain).",
                hint: "Members can add it with: renclave rules add deposits")
        }
        guard let minimum = Amount(order.minimum, decimals: assets[0].decimals) else {
            throw CommandFailure.misuse("--min must be a number with at most \(assets[0].decimals) decimal places.")
        }
        guard let destination = names.chain.address(written: order.destination.address) else {
            throw CommandFailure.forged
        }
        return DepositSweep.Route(
            order: order, chain: chain, names: names, asset: assets[0], destination: destination, minimum: minimum,
            mover: client, funder: order.gasSigner ?? client)
    }

    private static func advance(_ sweeps: inout [DepositSweep]) async {
        let open = sweeps.indices.filter { !sweeps[$0].isOver }
        for start in stride(from: 0, to: open.count, by: sweepWidth) {
            await withTaskGroup(of: (Int, DepositSweep).self) { group in
                for place in open[start...].prefix(sweepWidth) {
                    group.addTask { [sweep = sweeps[place]] in
                        var sweep = sweep
                        await sweep.advance()
                        return (place, sweep)
                    }
                }
                for await (place, sweep) in group { sweeps[place] = sweep }
            }
        }
    }
}
