// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Prometheus
import Metrics

/// The metrics of requests.
///
/// All labels come from closed lists, never from a request. Every series starts at 0, because Prometheus's `rate()`
/// misses the first events of a new one.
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

    /// For each route, one element for each status and one for `other`.
    private let requests: [Counter]
    private let durations: [Timer]
    private let inFlight: Meter
    let rules: RulesMetrics

    /// Creates the metrics in `registry`. Requests refer to their route by its index in `routes`.
    package init(routes: [Route], registry: PrometheusRegistry, inInbox: @escaping @Sendable () -> Int = { 0 }) {
        let routes = routes + [Route(method: "other", path: "unmatched")]
        let statuses = Self.statuses.map { "\($0)" } + ["other"]
        requests = routes.flatMap { route in
            statuses.map { status in
                let dimensions = [("route", route.path), ("method", route.method), ("status", status)]
                return Counter(label: Name.requests, dimensions: dimensions, factory: registry)
            }
        }
        durations = routes.map {
            Timer(label: Name.requestDuration, dimensions: [("route", $0.path)], factory: registry)
        }
        rules = RulesMetrics(registry: registry, inInbox: inInbox)
        inFlight = Meter(label: Name.requestsInFlight, factory: registry)
        for (name, help) in Name.help {
            registry.describe(name, help: help)
        }
    }

    /// The index for requests that no route matches.
    package var unmatchedRoute: Int { durations.count - 1 }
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
        let route = durations.indices.contains(route) ? route : unmatchedRoute
        inFlight.decrement()
        let column = Self.statuses.firstIndex(of: status) ?? Self.statuses.count
        requests[route * (Self.statuses.count + 1) + column].increment()
        durations[route].recordNanoseconds(nanoseconds)
    }
}

// MARK: Names

extension GatewayMetrics {
    private enum Name {
        static let requests = "renclave_http_requests_total"
        static let requestDuration = "renclave_http_request_duration_seconds"
        static let requestsInFlight = "renclave_http_requests_in_flight"

        static let help = [
            (requests, "Requests completed, by route, method and status."),
            (requestDuration, "Time from receiving a request's headers to finishing its response, in seconds."),
            (requestsInFlight, "Requests currently in progress."),
        ]
    }
}
