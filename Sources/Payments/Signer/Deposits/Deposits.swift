// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import GatewayAccess
import Logging
import NodeAccess
import PaymentJournal
import QuotedText
import Session
import SignerAPI
import TextFormats
import Timing

/// All that a signer with `--deposits-since` does for deposits (`docs/guides/deposits.md`).
struct Deposits: Sendable {
    /// The parts of one chain. It isn't watched while it has no deposit rule.
    struct Part: Sendable {
        let chain: DepositChain
        let checks: HoldingChecks
        let scan: DepositScan
        let verifier: DepositVerifier
        let sweeps: AutomaticSweeps

        fileprivate init(_ chain: DepositChain, calls: PaymentCalls) {
            self.chain = chain
            checks = HoldingChecks(of: chain)
            verifier = DepositVerifier(of: chain)
            scan = DepositScan(of: chain, checks: checks, verifier: verifier)
            sweeps = AutomaticSweeps(on: chain.paying, calls: calls, options: chain.wallets.options) {
                // It throws if the rules now name another seed type, for which no book limits a sweep.
                _ = try await chain.wallets.watch()
                let rules = try await chain.rules()
                return try !rules.tokens.isEmpty && chain.claim(rules) ? rules : nil
            }
        }

        /// nil until an unnamed chain's node has responded.
        var name: ChainName? { chain.paying.context.nodes.expectedChain }
    }

    let wallets: WatchedWallets
    let derivation: AddressDerivation
    let parts: [Part]

    init(_ options: DepositOptions, calls: PaymentCalls, client: WalletClient) {
        let wallets = WatchedWallets(options, terms: calls.terms, client: client)
        self.wallets = wallets
        parts = calls.payments.chains.map { Part(DepositChain($0, wallets: wallets), calls: calls) }
        derivation = AddressDerivation(wallets, for: parts.map(\.chain))
    }

    var journal: Journal { wallets.payments.journal }
    var clock: any SignerClock { wallets.payments.clock }

    /// Each chain has its own, so a node that hangs holds up no other chain.
    var timers: [SignerTimer] { [derivation.timer] + parts.flatMap { [$0.scan.timer, $0.sweeps.timer] } }

    /// The chain that a client means, with its rules.
    ///
    /// - Parameter text: nil for the only one that is watched.
    func part(named text: String?) async throws -> (part: Part, rules: DepositRules) {
        var fitting = parts.filter { $0.chain.facts.rules?.tokens.isEmpty != true }
        if let text {
            let paying = try await wallets.payments.requireChain(named: text)
            fitting = parts.filter { $0.chain.paying.context.nodes === paying.context.nodes }
        }
        guard fitting.count <= 1 else {
            throw RequestError(
                .missingField, field: "chain", message: "The signer watches more than one chain.",
                hint: "specify the chain, such as chain=\(fitting.lazy.compactMap(\.name).first?.word ?? "base")")
        }
        let part = fitting.first ?? parts[0]
        let rules = try await part.chain.rules()
        guard rules.tokens.isEmpty else { return (part, rules) }
        throw rules.flaws.first.map { SignerError(.notWatched, $0) } ?? .noDepositRule(on: "\(rules.chain)")
    }

    // MARK: The start

    /// Refuses what can't work. A node that is down, or an enclave that is locked, may come back.
    ///
    /// Rules and nodes change without the operator, which must not stop payments. So once the journal has watched,
    /// their flaws are left to the rounds and their alert.
    func checkSetup() async throws(CommandFailure) {
        guard wallets.client.trust != nil, wallets.client.signer != nil else {
            throw .misuse(
                "--deposits-since requires --caller and verified rules.", hint: "See docs/guides/deposits.md.")
        }
        let since = wallets.options.since
        if since.milliseconds > clock.now.milliseconds {
            warn("--deposits-since is in the future. Deposits are held instead of offered until \(since.rfc3339).")
        }
        var hasWatched = false
        do {
            try journal.requireDurable()
            let stored = try await journal.read { try $0.watchedSeedType() }
            if let given = wallets.options.seedType { try WatchedWallets.require(given, toBe: stored) }
            hasWatched = stored != nil
            try WatchedWallets.require(try await wallets.seedType(), toBe: stored)
            var all: [DepositRules] = []
            for part in parts where part.name != nil { all.append(try await part.chain.rules()) }
            if let flaw = all.flatMap(\.flaws).first { throw SignerError(.notWatched, flaw) }
            if all.count == parts.count { try requireUse(of: wallets.options, in: all) }
            for (part, rules) in zip(parts.filter { $0.name != nil }, all) where !rules.tokens.isEmpty {
                try await requireReads(of: part.chain, under: rules)
            }
        } catch {
            let error = SignerError(error)
            guard hasWatched || !error.isOf(.notWatched) && !error.isOf(.journalRequired) else {
                throw .failed(error.sentence, hint: error.hint)
            }
            warn(error.sentence)
        }
    }

    private func requireUse(of options: DepositOptions, in all: [DepositRules]) throws(SignerError) {
        let watched = all.filter { !$0.tokens.isEmpty }
        guard !watched.isEmpty else { throw .noDepositRule(on: "any of the signer's chains") }
        for (option, given) in [("--min-deposit", options.minimums), ("--sweep-at", options.sweepThresholds)] {
            for each in given {
                let chains = all.filter { (each.chain ?? $0.chain) == $0.chain }
                guard !chains.contains(where: { $0.assets.contains { $0.symbol == each.symbol } }) else { continue }
                // It can be meant for a rule that the members are about to add.
                warn("\(option) names \(each.symbol.quoted), which the rules don't have on that chain.")
            }
        }
        for chain in options.depths.keys where !all.contains(where: { $0.chain == chain }) {
            throw SignerError(.notWatched, "--deposits-depth names \(chain), but the signer has no node for it.")
        }
    }

    private func requireReads(of chain: DepositChain, under rules: DepositRules) async throws(SignerError) {
        guard let flaw = await chain.source(on: rules.chain).flaw(tokens: rules.tokens.map(\.contract)) else { return }
        let sentence = "The deposits on \(rules.chain) can't be read. \(flaw.sentence)"
        guard flaw.isOutage else { throw SignerError(.notWatched, sentence, hint: flaw.cure) }
        warn(sentence)
    }

    private func warn(_ sentence: String) {
        wallets.payments.monitor.logger.warning("check the setup for deposits", metadata: ["error": "\(sentence)"])
    }
}
