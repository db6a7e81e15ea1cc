// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Metrics

/// The metrics of network tests.
final class NetworkMetrics: Sendable {
    private enum Part: String, CaseIterable {
        case gatewayPing = "gateway_ping"
        case externalPing = "external_ping"
        case dnsTest = "dns_test"
        case httpTest = "http_test"
    }

    private enum Outcome: String, CaseIterable {
        case success, failure, skipped

        init(_ isSuccess: Bool?) {
            switch isSuccess {
            case true?: self = .success
            case false?: self = .failure
            case nil: self = .skipped
            }
        }
    }

    private let counters: [Part: [Outcome: Counter]]

    /// Creates the metrics in `registry`.
    init(registry: PrometheusRegistry) {
        func counter(_ part: Part, _ outcome: Outcome) -> Counter {
            let dimensions = [("part", part.rawValue), ("outcome", outcome.rawValue)]
            return Counter(label: Self.name, dimensions: dimensions, factory: registry)
        }
        let parts = Part.allCases.map { part in
            (part, Dictionary(uniqueKeysWithValues: Outcome.allCases.map { ($0, counter(part, $0)) }))
        }
        counters = Dictionary(uniqueKeysWithValues: parts)
        registry.describe(Self.name, help: "Network test results, by part and outcome.")
    }

    /// Counts each part of a test.
    func tested(_ report: NetworkTestReport) {
        count(.gatewayPing, report.gateway.isSuccess)
        count(.externalPing, report.outside.isSuccess)
        count(.dnsTest, report.name.isSuccess)
        count(.httpTest, report.page.isSuccess)
    }

    private func count(_ part: Part, _ isSuccess: Bool?) {
        counters[part]?[Outcome(isSuccess)]?.increment()
    }

    private static let name = "renclave_network_test_parts_total"
}
