// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Metrics
import Synchronization

/// The metrics of requests.
///
/// All labels come from closed lists, never from a request. Recording a request creates no text, except for the first
/// one with an unexpected status.
package final class GatewayMetrics: Sendable {
    /// The labels of a route: the pattern of its path, and its method.
    package struct Route: Sendable {
        /// The method, such as `GET`.
        package let method: String
        /// The path's pattern, such as `/info`.
        package let path: String

        /// A route with its method and the pattern of its path.
        package init(method: String, path: String) {
            self.method = method
            self.path = path
        }
    }

    /// Statuses with a label of their own; any other is counted as `other`.
    private static let statuses = [
        200, 400, 401, 403, 404, 405, 408, 409, 413, 414, 415, 422, 429, 431, 500, 501, 503, 504,
    ]

    /// The usual statuses of each method. Their series begin at 0, because Prometheus's `increase()` misses the first
    /// event of a new series.
    private static let expectedStatuses = [
        "GET": [200, 500, 503, 504],
        "POST": [200, 400, 408, 409, 413, 415, 422, 500, 503, 504],
        "other": [400, 403, 404, 405, 408, 413, 414, 431, 501, 503],
    ]

    private let registry: PrometheusRegistry
    private let routes: [Route]
    /// For each route, one element for each status and one for `other`.
    private let requests: [CounterPlace]
    private let durations: [Timer]
    private let inFlight: Meter
    let rules: RulesMetrics

    /// Creates the metrics in `registry`. Requests refer to their route by its index in `routes`.
    package init(routes: [Route], registry: PrometheusRegistry) {
        let routes = routes + [Route(method: "other", path: "unmatched")]
        self.registry = registry
        self.routes = routes
        requests = (0..<routes.count * (Self.statuses.count + 1)).map { _ in CounterPlace() }
        durations = routes.map {
            Timer(label: Name.requestDuration, dimensions: [("route", $0.path)], factory: registry)
        }
        rules = RulesMetrics(registry: registry)
        inFlight = Meter(label: Name.requestsInFlight, factory: registry)
        for (name, help) in Name.help {
            registry.describe(name, help: help)
        }
        for (route, labels) in routes.enumerated() {
            for status in Self.expectedStatuses[labels.method] ?? [] { _ = counter(route: route, status: status) }
        }
    }

    /// The index for requests that no route matches.
    package var unmatchedRoute: Int { routes.count - 1 }
}

// MARK: Requests

extension GatewayMetrics {
    /// Counts a request as in flight.
    package func requestStarted() {
        inFlight.increment()
    }

    /// Ends a request whose client left before the answer.
    package func requestAbandoned() {
        inFlight.decrement()
    }

    /// Counts an answered request and its duration. An unknown index counts as unmatched.
    package func requestFinished(route: Int, status: Int, nanoseconds: Int64) {
        let route = routes.indices.contains(route) ? route : unmatchedRoute
        inFlight.decrement()
        counter(route: route, status: status).increment()
        durations[route].recordNanoseconds(nanoseconds)
    }

    private func counter(route: Int, status: Int) -> Counter {
        let column = Self.statuses.firstIndex(of: status)
        let place = requests[route * (Self.statuses.count + 1) + (column ?? Self.statuses.count)]
        if let counter = place.counter.withLock({ $0 }) { return counter }
        // If two threads get here at the same time, the registry gives both the same series.
        let dimensions = [
            ("route", routes[route].path), ("method", routes[route].method),
            ("status", column == nil ? "other" : "\(status)"),
        ]
        let counter = Counter(label: Name.requests, dimensions: dimensions, factory: registry)
        place.counter.withLock { $0 = counter }
        return counter
    }

    /// The counter of one route and status, created when it is first needed.
    private final class CounterPlace: Sendable {
        /// `AtomicLazyReference` would look up its generic type for each request.
        let counter = Mutex<Counter?>(nil)
    }
}

// MARK: Names

extension GatewayMetrics {
    private enum Name {
        static let requests = "renclave_http_requests_total"
        static let requestDuration = "renclave_http_request_duration_seconds"
        static let requestsInFlight = "renclave_http_requests_in_flight"

        static let help = [
            (requests, "Requests answered, by route, method and status."),
            (requestDuration, "Time from a request's head to the end of its answer, in seconds."),
            (requestsInFlight, "Requests that are being answered."),
        ]
    }
}
