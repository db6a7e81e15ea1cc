// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Contract
import Metrics
import NIOCore
import Networks
import Protocol
import Synchronization

/// The metrics of signatures and rules. The names in their labels come from approved rules, never from a request.
///
/// Prometheus's `rate()` and `increase()` miss the first events of a series that does not start at 0. The gateway
/// learns of a caller or a rule only with its first event, so each event also counts in a series without these labels.
final class RulesMetrics: Sendable {
    private static let signatures = "renclave_signatures_total"
    private static let refusals = "renclave_rule_refusals_total"
    private static let chainSignatures = "renclave_chain_signatures_total"
    private static let reasonRefusals = "renclave_refusals_total"

    private let registry: PrometheusRegistry
    /// By caller and chain.
    private let counters = Mutex<[String: [String: Counter]]>([:])
    private let byChain: [String: Counter]
    private let byReason: [String: Counter]
    /// Up to 4096 operations that lacked approvals and are not in the inbox, and when their time is over.
    private let waiting = Mutex<[[UInt8]: NIODeadline]>([:])

    /// - Parameter inInbox: how many requests wait there.
    init(registry: PrometheusRegistry, inInbox: @escaping @Sendable () -> Int) {
        func series(of name: String, by label: String, _ values: [String]) -> [String: Counter] {
            let counters = values.map { ($0, Counter(label: name, dimensions: [(label, $0)], factory: registry)) }
            return Dictionary(uniqueKeysWithValues: counters)
        }
        self.registry = registry
        byChain = series(of: Self.chainSignatures, by: "chain", Network.all.map(\.name))
        byReason = series(of: Self.reasonRefusals, by: "reason", Reason.allCases.map(\.rawValue))
        registry.describe(Self.signatures, help: "Signatures, by caller and chain.")
        registry.describe(Self.refusals, help: "Refused calls from known callers, by closest rule and reason.")
        registry.describe(Self.chainSignatures, help: "Signatures, by chain.")
        registry.describe(Self.reasonRefusals, help: "Refused calls from known callers, by reason.")
        registry.gauge(
            "renclave_approvals_waiting", help: "Operations waiting for approval."
        ) { [self] in
            waiting.withLock { waiting in
                waiting = waiting.filter { $0.value > .now() }
                return Double(waiting.count + inInbox())
            }
        }
    }

    /// Counts a call that has ended.
    func count(_ decision: Decision, refusal: Refusal?) {
        let caller = decision.caller ?? ""
        if let refusal {
            let labels = [("caller", caller), ("rule", decision.rule ?? ""), ("reason", refusal.reason)]
            if decision.caller != nil {
                Counter(label: Self.refusals, dimensions: labels, factory: registry).increment()
                byReason[refusal.reason]?.increment()
            }
        } else if let chain = decision.chain {
            byChain[chain]?.increment()
            counters.withLock { counters in
                if let known = counters[caller]?[chain] { return known }
                let counter = Counter(
                    label: Self.signatures, dimensions: [("caller", caller), ("chain", chain)], factory: registry)
                counters[caller, default: [:]][chain] = counter
                return counter
            }.increment()
        }
        guard let operation = decision.operation else { return }
        waiting.withLock { waiting in
            if refusal == nil, !waiting.isEmpty { waiting[operation] = nil }
            if refusal?.wanted != nil, refusal?.inboxRequest == nil, waiting.count < 4096 {
                waiting[operation] = .now() + .milliseconds(Limits.approvalMilliseconds)
            }
        }
    }
}
