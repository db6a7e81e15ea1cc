// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Contract
import Metrics
import Synchronization

/// The metrics of budgets, their grant and the freeze, as the enclave tells them at each scrape.
final class BudgetMetrics: Sendable {
    private static let limit = "renclave_budget_limit"
    private static let left = "renclave_budget_left"
    private static let returns = "renclave_budget_next_return_seconds"

    private let registry: PrometheusRegistry
    private let status = Mutex<RunStatus?>(nil)
    /// Budgets come and go with the rules, so their series are made again each time.
    private let series = Mutex<[Meter]>([])

    init(registry: PrometheusRegistry) {
        self.registry = registry
        registry.describe(Self.limit, help: "The limit of a budget, in whole units of its asset.")
        registry.describe(
            Self.left, help: "The amount left in a budget. Reported only by the instance that holds the grant.")
        registry.describe(
            Self.returns, help: "Time until the next spent amount becomes available again in a budget, or 0.")
        let gauges: [(String, String, @Sendable (RunStatus) -> Double)] = [
            (
                "renclave_grant_held", "Whether the enclave holds the budget grant: 1 or 0.",
                { $0.custody == .held ? 1 : 0 }
            ),
            (
                "renclave_grant_valid_until_seconds",
                "When the enclave's budget grant expires, in seconds since 1970, or 0.",
                { Double(($0.grant?.validUntil ?? 0) / 1000) }
            ),
            ("renclave_budgets", "Number of budgets in the rules.", { Double($0.budgets.count) }),
            (
                "renclave_budget_highest_use", "The fraction spent of the most heavily used budget: 0 to 1.",
                { $0.budgets.compactMap(\.spentShare).max() ?? 0 }
            ),
            ("renclave_frozen", "Whether a freeze has stopped all signing: 1 or 0.", { $0.isFrozen ? 1 : 0 }),
        ]
        for (name, help, read) in gauges {
            registry.gauge(name, help: help) { [self] in status.withLock { $0.map(read) ?? 0 } }
        }
    }

    /// The exposition of all metrics, with this status.
    func exposition(with run: RunStatus?) -> String {
        series.withLock { series in
            status.withLock { $0 = run }
            for meter in series { meter.destroy() }
            series = (run?.budgets ?? []).flatMap(meters)
            return registry.exposition()
        }
    }

    private func meters(of budget: RunStatus.Budget) -> [Meter] {
        let labels = [("budget", budget.name), ("asset", String(budget.limit.drop { $0 != " " }.dropFirst()))]
        let values = [
            (Self.limit, number(budget.limit)), (Self.left, budget.left.flatMap(number)),
            (Self.returns, budget.left.map { _ in Double(budget.returnsIn ?? 0) / 1000 }),
        ]
        return values.compactMap { name, value in
            guard let value else { return nil }
            let meter = Meter(label: name, dimensions: labels, factory: registry)
            meter.set(value)
            return meter
        }
    }
}

/// The number of an amount with its symbol.
private func number(_ text: String) -> Double? { Double(text.prefix { $0 != " " }) }

extension RunStatus.Budget {
    /// nil without the grant, and for a limit of zero.
    var spentShare: Double? {
        guard let left = left.flatMap(number), let limit = number(limit), limit > 0 else { return nil }
        return 1 - left / limit
    }
}
