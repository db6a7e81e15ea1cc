// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import CoreMetrics
import Logging
import Prometheus
import QuotedText
import Session
import SignerAPI
import Timing

/// Counts calls, and logs those that fail. Neither gets a path or a body.
struct Monitor: Sendable {
    private static let calls = "renclave_signer_calls_total"
    private static let duration = "renclave_signer_call_duration_seconds"

    let logger: Logger
    private let clock: any SignerClock
    private let registry = PrometheusRegistry()

    init(logger: Logger, clock: any SignerClock) {
        self.logger = logger
        self.clock = clock
        registry.describe(Self.calls, help: "The number of calls to the signer, by outcome.")
        registry.describe(Self.duration, help: "The time that the signer takes to respond to a call.")
    }

    var exposition: String { registry.exposition() }

    /// - Parameter call: one of a fixed list of names.
    func watch<Value>(
        _ call: String, since start: Instant? = nil, _ work: () async throws -> Value
    ) async -> Result<Value, SignerError> {
        let start = start ?? clock.instant
        defer {
            registry.makeTimer(label: Self.duration, dimensions: [("call", call)])
                .recordNanoseconds(Int64((clock.instant - start) / .nanoseconds(1)))
        }
        do {
            let value = try await work()
            count(call, outcome: "ok")
            return .success(value)
        } catch {
            let error = SignerError(error)
            count(call, error)
            return .failure(error)
        }
    }

    func count(_ call: String, _ error: SignerError) {
        // A gateway could invent reasons without end.
        let isKnown = Reason(rawValue: error.reason) != nil || SignerError.Cause(rawValue: error.reason) != nil
        let reason = isKnown ? error.reason : "other"
        count(call, outcome: reason)
        // Nodes refuse all day, such as every call that reverts.
        let isUsual = error.isOfNode && call == "other"
        logger.log(
            level: isUsual ? .debug : error.status >= 500 ? .warning : .info, "refused",
            metadata: ["call": "\(call)", "reason": "\(reason)", "error": "\(error.sentence.cut(toScalars: 300))"])
    }

    /// Sets a gauge.
    func set(_ name: String, _ labels: (String, String)..., to value: Int64, help: String) {
        registry.describe(name, help: help)
        registry.makeMeter(label: name, dimensions: labels).set(value)
    }

    private func count(_ call: String, outcome: String) {
        registry.makeCounter(label: Self.calls, dimensions: [("call", call), ("outcome", outcome)]).increment(by: 1)
    }
}
