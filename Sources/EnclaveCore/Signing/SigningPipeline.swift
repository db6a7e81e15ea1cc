// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Networks
import Primitives
import Protocol
import Rules
import Synchronization
import Wallets

/// The way of one call to a wallet: authenticate, read, decide, sign, record.
///
/// The handler calls ``authenticate(_:bodyDigest:)`` and reads the body. Every signature and every export then goes
/// through ``perform(_:walletID:approvals:withoutRules:_:)``, which does the other three steps.
final class SigningPipeline: Sendable {
    /// What the steps so far have found.
    struct Progress {
        var caller: KnownCaller?
        /// When the call counted against the caller's rate, in nanoseconds of uptime; nil if it has not.
        var countedAt: Int64?
        var decision = Decision()
        /// The operation with what the rules know of its method.
        var use: WalletUse?
        /// Those of the rules that have decided.
        var names = Names.none
        /// In a batch: the entries that wait for its end, and what budgets have counted for them.
        var entries: [EntryFields] = []
        var reservation: HeldReservation?
    }

    let enclave: Enclave
    /// From the gateway, and not trusted.
    let context: CallContext?
    /// Whether a ``SigningBatch`` makes the entries, together with those of its other requests.
    let isInBatch: Bool
    /// The requests of a batch share it.
    let callNumber: UInt64
    let progress = Mutex(Progress())

    init(_ enclave: Enclave, _ context: CallContext?) {
        self.enclave = enclave
        self.context = context
        isInBatch = false
        callNumber = enclave.calls.add(1, ordering: .relaxed).newValue
    }

    /// For one request of a batch, whose caller has been found.
    ///
    /// - Parameter approvals: from the inbox, if the gateway repeats the request.
    init(inBatchOf whole: SigningPipeline, approvals: InboxApprovals?) {
        var context = whole.context
        context?.approvals = approvals
        self.context = context
        enclave = whole.enclave
        isInBatch = true
        callNumber = whole.callNumber
        if let caller = whole.progress.withLock({ $0.caller }) { note(caller) }
    }

    /// For the gateway's metrics and the receipt; nil if nothing was decided.
    var decision: Decision? { progress.withLock { $0.decision == Decision() ? nil : $0.decision } }

    /// Whether the gateway repeats a call, with approvals from its inbox. The first time has counted against the
    /// caller's rate, so a repeat does not. In return, only approvals can permit it.
    var isRepeat: Bool { context?.approvals != nil }

    /// The symbols and names in the rules.
    func names() throws -> Names { try enclave.read { $0.holdings.rules?.rules }?.names ?? .none }

    /// Finds the caller. With rules, every call needs one.
    ///
    /// - Parameter counts: false for the repeat of a batch, whose requests have counted against the rate.
    func authenticate(_ call: Call, bodyDigest: [UInt8], counts: Bool = true) throws {
        guard let rules = try enclave.read({ $0.holdings.rules?.rules }) else {
            guard context?.needsCaller == true else { return }
            // A locked enclave cannot load rules, so its state is the cause to name.
            try enclave.admit(.loadRules)
            guard try !enclave.read({ $0.holdings.isFrozen }) else { throw RequestError.frozen }
            throw RequestError(
                .badCaller, message: "The enclave holds no rules, so it knows no callers.",
                hint: RequestError.howToLoadRules)
        }
        let now = enclave.wallMilliseconds
        let caller = try rules.caller(of: context, path: call.path, bodyDigest: bodyDigest, at: now)
        note(caller)
        if counts { try requireWithinRate() }
        try rules.requireValid(at: now)
    }

    private func note(_ caller: KnownCaller) {
        progress.withLock { progress in
            progress.caller = caller
            progress.decision.caller = caller.name
        }
    }

    /// Counts the call against its caller's `calls_per_minute`.
    func requireWithinRate() throws {
        guard !isRepeat, let caller = progress.withLock({ $0.caller }), let limit = caller.callsPerMinute else {
            return
        }
        let countedAt: Int64? = enclave.callRates.withLock { rates in
            let time = WallClock.uptimeMilliseconds() * 1_000_000
            return rates[caller.name, default: RateLimit()].admits(perMinute: limit, at: time) ? time : nil
        }
        guard let countedAt else {
            throw RequestError(.rateLimited, message: "The rules allow this caller \(limit) calls a minute.")
        }
        progress.withLock { $0.countedAt = countedAt }
    }

    /// Takes back what ``requireWithinRate()`` has counted. Nothing of this call may leave the enclave.
    func withdrawFromRate() {
        let (caller, time) = progress.withLock { ($0.caller, $0.countedAt.take()) }
        guard let caller, let time else { return }
        enclave.callRates.withLock { $0[caller.name]?.withdraw(callAt: time) }
    }

    /// How many accounts the rules would have to derive to decide.
    func cost(of intent: Intent) throws -> Int {
        try enclave.read { $0.holdings.rules?.rules }?.cost(of: intent) ?? 0
    }

    /// Whether a PSBT may have inputs of other wallets. Without a rule for them, they are a mistake of the client.
    func permitsForeignInputs(on network: Network) throws -> Bool {
        guard network.family.features.contains(.foreignInputs) else { return false }
        return try enclave.read { $0.holdings.rules?.rules }?.permits(.foreignInputs) ?? false
    }

    /// Decides, acts and records. If any step throws, the product does not leave.
    ///
    /// - Parameter act: gives the product, and for a transaction its id on the chain.
    func perform<Product>(
        _ operation: WalletOperation, walletID: [UInt8], approvals: BroughtApprovals, withoutRules: WithoutRules,
        _ act: () throws -> (product: Product, transaction: String?)
    ) throws -> Product {
        progress.withLock { $0.use = operation.use }
        let permission = try decide(operation, approvals: approvals, withoutRules: withoutRules, spends: true)
        do {
            let done = try act()
            try record(operation, walletID: walletID, permission, transaction: done.transaction)
            if isInBatch {
                progress.withLock { $0.reservation = permission.reservation }
            } else {
                permission.reservation?.noteEntry(enclave.clocks)
            }
            return done.product
        } catch {
            permission.reservation?.release(enclave.clocks)
            throw error
        }
    }
}
