// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Logging
import NodeAccess
import PaymentJournal
import SignerAPI
import Synchronization
import Timing

/// What the rounds, the calls and the sweeps of one chain share.
final class DepositChain: Sendable {
    /// What the last round has seen.
    struct Facts: Sendable {
        var rules: DepositRules?
        /// nil while no node tells it.
        var newestFinal: FinalBlock?
        var isDown = false
        var hasChangedBlock = false
        /// Why deposits may be late.
        var problem: String?
        /// Those with a deposit that has failed verification, which the next round books again.
        var suspects: Set<TokenHolding> = []
    }

    /// All that the comparisons at one final block use.
    struct Round: Sendable {
        let watch: WatchedWallets.Watch
        let rules: DepositRules
        let source: NodeSource
        let final: FinalBlock
        /// Just after that block was read.
        let began: Instant
    }

    let paying: any PayingChain
    let wallets: WatchedWallets
    private let state = Mutex(Facts())
    private let knownSource = Mutex<NodeSource?>(nil)

    init(_ paying: any PayingChain, wallets: WatchedWallets) {
        self.paying = paying
        self.wallets = wallets
    }

    var facts: Facts { state.withLock { $0 } }

    func update<Value: Sendable>(_ change: (inout Facts) -> Value) -> Value { state.withLock { change(&$0) } }

    /// nil unless the chain had a watched token when its rules were last read.
    var watchedName: ChainName? { facts.rules.flatMap { $0.tokens.isEmpty ? nil : $0.chain } }

    /// The active ones, or the last while the enclave is away.
    func rules() async throws -> DepositRules {
        let (context, type) = (paying.context, try await wallets.seedType())
        let active = try await context.rules.recentOrLast()
        let names = context.rules.names(on: try await context.nodes.name(), in: active)
        let found = DepositRules(active, names: names, caller: context.caller, seedType: type, options: wallets.options)
        let earlier = update { exchange(&$0.rules, with: found) }
        for token in earlier?.tokens ?? [] where found.token(at: token.contract.bytes) == nil {
            context.monitor.logger.warning(
                "a token has lost its deposit rule, so its new deposits aren't found",
                metadata: ["chain": "\(found.chain.word)", "token": "\(token.asset.symbol)"])
        }
        return found
    }

    /// Signers that share a folder have one term, so each chain has a lock of its own.
    ///
    /// - Returns: false if another signer watches it.
    func claim(_ rules: DepositRules) throws(SignerError) -> Bool {
        try paying.context.journal.lock("deposits-\(rules.chain.id)")
    }

    func source(on chain: ChainName) -> NodeSource {
        knownSource.withLock { known in
            let (context, depth) = (paying.context, wallets.options.depths[chain])
            let source = known ?? NodeSource(context.nodes, on: chain, depth: depth, clock: context.clock)
            known = source
            return source
        }
    }

    /// Asks for the newest final block.
    func beginRound(under rules: DepositRules, in watch: WatchedWallets.Watch) async throws(SignerError) -> Round {
        let source = source(on: rules.chain)
        let reading = await source.finalBlock()
        let final = try? reading.get()
        update { ($0.newestFinal, $0.isDown) = (final, final == nil) }
        return Round(
            watch: watch, rules: rules, source: source, final: try reading.required(),
            began: paying.context.clock.instant)
    }
}

extension Result where Failure == ReadFailure {
    func required() throws(SignerError) -> Success {
        try mapError { SignerError(.nodeUnavailable, $0.sentence) }.get()
    }
}
