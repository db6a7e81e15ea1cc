// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Protocol
import Rules
import Synchronization

/// The way of one call to a wallet: authenticate, read, decide, sign, record.
///
/// The handler calls ``authenticate(_:bodyDigest:counts:)`` and reads the body. Every signature and every export then
/// goes through ``perform(_:walletID:approvals:withoutRules:_:)``, which does the other three steps.
struct SigningPipeline: Sendable {
    let enclave: Enclave
    /// From the gateway, and not trusted.
    private(set) var context: CallContext?
    /// nil until it is authenticated, and without rules.
    private(set) var caller: KnownCaller?
    /// Whether a ``SigningBatch`` makes the entries, together with those of its other requests.
    private(set) var isInBatch = false
    /// The requests of a batch share it.
    let callNumber: UInt64
    /// When the call counted against the caller's rate, in nanoseconds of uptime; nil if it has not.
    private(set) var countedAt: Int64?

    init(_ enclave: Enclave, _ context: CallContext?, caller: KnownCaller? = nil) {
        self.enclave = enclave
        self.context = context
        self.caller = caller
        callNumber = enclave.calls.add(1, ordering: .relaxed).newValue
    }

    /// For one request of this batch.
    ///
    /// - Parameter approvals: from the inbox, if the gateway repeats the request.
    func forRequest(approvals: InboxApprovals?) -> SigningPipeline {
        var pipeline = self
        pipeline.context?.approvals = approvals
        pipeline.isInBatch = true
        return pipeline
    }

    /// All that is known before an operation is judged.
    var bareDecision: Decision {
        var decision = Decision()
        decision.caller = caller?.name
        return decision
    }

    /// Whether the gateway repeats a call, with the approvals in its inbox. The first time has counted against the
    /// caller's rate, so a repeat does not. In return, only approvals can permit it.
    var isRepeat: Bool { context?.approvals != nil }

    /// The symbols and names in the rules.
    func names() throws -> Names { try enclave.read { $0.holdings.rules?.rules }?.names ?? .none }

    /// Finds the caller. With rules, every call needs one. It stays known if its call is refused here.
    ///
    /// - Parameter counts: false for the repeat of a batch, whose requests have counted against the rate.
    mutating func authenticate(_ call: Call, bodyDigest: [UInt8], counts: Bool = true) throws {
        guard let rules = try enclave.read({ $0.holdings.rules?.rules }) else {
            guard context?.needsCaller == true else { return }
            // A locked enclave cannot load rules, so its state is the cause to name.
            try enclave.admit(.loadRules)
            guard try !enclave.read({ $0.holdings.isFrozen }) else { throw RequestError.frozen }
            throw RequestError(
                .badCaller, message: "The enclave has no rules loaded, so it doesn't recognize any callers.",
                hint: RequestError.howToLoadRules)
        }
        let now = enclave.wallMilliseconds
        caller = try rules.caller(of: context, path: call.path, bodyDigest: bodyDigest, at: now)
        if counts { countedAt = try countAgainstRate() }
        try rules.requireValid(at: now)
    }

    /// Counts one request against its caller's `calls_per_minute`.
    ///
    /// - Returns: when, in nanoseconds of uptime; nil if no limit applies.
    func countAgainstRate() throws -> Int64? {
        guard !isRepeat, let caller, let limit = caller.callsPerMinute else { return nil }
        let time: Int64? = enclave.callRates.withLock { rates in
            let time = WallClock.uptimeMilliseconds() * 1_000_000
            return rates[caller.name, default: RateLimit()].admits(perMinute: limit, at: time) ? time : nil
        }
        guard let time else {
            throw RequestError(
                .rateLimited,
                message:
                    "This caller has reached its rate limit of \(limit) calls per minute, which is set in the rules.")
        }
        return time
    }

    /// Takes back what ``countAgainstRate()`` has counted. Nothing of those requests may leave the enclave.
    func withdrawFromRate(_ times: [Int64]) {
        guard let caller else { return }
        enclave.callRates.withLock { rates in
            for time in times { rates[caller.name]?.withdraw(callAt: time) }
        }
    }

    /// How many accounts the rules would have to derive to decide.
    func cost(of intent: Intent) throws -> Int {
        try enclave.read { $0.holdings.rules?.rules }?.cost(of: intent) ?? 0
    }

    /// Whether rules are in force. Only they can let a key sign for another account.
    func hasRules() throws -> Bool { try enclave.read { $0.holdings.rules != nil } }

    /// Whether a PSBT may have inputs of other wallets. Without a rule for them, they are a mistake of the client.
    func permitsForeignInputs(on network: Network) throws -> Bool {
        guard network.family.features.contains(.foreignInputs) else { return false }
        return try enclave.read { $0.holdings.rules?.rules }?.permits(.foreignInputs) ?? false
    }

    /// Decides, acts and records. The product leaves only if all three succeed.
    ///
    /// - Parameter act: gives the product, and for a transaction its id on the chain.
    func perform<Product>(
        _ operation: WalletOperation, walletID: [UInt8], approvals: BroughtApprovals, withoutRules: WithoutRules,
        _ act: () throws -> (product: Product, transaction: String?)
    ) -> CallOutcome<Product> {
        let ruling = decide(operation, approvals: approvals, withoutRules: withoutRules, spends: true)
        let findings = ruling.findings
        switch ruling.verdict {
        case .sign(let permission):
            do {
                let (product, transaction) = try act()
                let record = try recordDeed(operation, walletID, permission, findings, transaction: transaction)
                return CallOutcome(end: .done(product), record: record)
            } catch {
                permission.reservation?.release(enclave.clocks)
                return CallOutcome(end: .refused(error), record: recordRefusal(error, findings))
            }
        case .needsApprovals(let needed):
            return CallOutcome(end: .needsApprovals(needed), record: recordWait(needed, findings))
        case .needsGrant(let missing):
            return CallOutcome(end: .refused(missing), record: recordLackOfGrant(findings))
        case .refuse(let error):
            return CallOutcome(end: .refused(error), record: recordRefusal(error, findings))
        }
    }

    /// Ends a call that has failed before any operation was judged.
    func refusal<Product>(_ error: any Error) -> CallOutcome<Product> {
        CallOutcome(end: .refused(error), record: recordRefusal(error, nil))
    }
}
