// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Prometheus
import Metrics

/// The metrics of the connection to the enclave.
package final class EnclaveMetrics: Sendable {
    private let calls: Timer
    private let connected: Meter
    private let reconnects: Counter
    private let isKeyLoaded: Meter
    private let sharesMissing: Meter
    private let rulesVersion: Meter
    private let rulesEnd: Meter

    /// Creates the metrics in `registry`.
    package init(registry: PrometheusRegistry) {
        calls = Timer(label: Name.callDuration, factory: registry)
        connected = Meter(label: Name.connected, factory: registry)
        reconnects = Counter(label: Name.reconnects, factory: registry)
        isKeyLoaded = Meter(label: Name.keyLoaded, factory: registry)
        sharesMissing = Meter(label: Name.sharesMissing, factory: registry)
        rulesVersion = Meter(label: Name.rulesVersion, factory: registry)
        rulesEnd = Meter(label: Name.rulesEnd, factory: registry)
        for (name, help) in Name.help {
            registry.describe(name, help: help)
        }
    }

    /// Counts a call to the enclave, answered or not, and how long it took.
    package func callFinished(nanoseconds: Int64) {
        calls.recordNanoseconds(nanoseconds)
    }

    /// Shows whether the gateway has a connection to the enclave.
    package func isConnected(_ isConnected: Bool) {
        connected.set(isConnected ? 1 : 0)
    }

    /// Shows whether the enclave has its quorum key.
    ///
    /// - Parameter standing: nil if the enclave did not answer.
    func key(_ standing: KeyStanding?) {
        isKeyLoaded.set(standing == .loaded ? 1 : 0)
        if case .waiting(let shares) = standing { sharesMissing.set(Int64(shares)) } else { sharesMissing.set(0) }
    }

    /// Shows the rules that the enclave holds; zeros without any.
    func rules(version: UInt64?, validUntil milliseconds: Int64?) {
        rulesVersion.set(Int64(clamping: version ?? 0))
        rulesEnd.set((milliseconds ?? 0) / 1000)
    }

    /// Counts a connection made after an earlier one was lost.
    package func reconnected() {
        reconnects.increment()
    }

    private enum Name {
        static let callDuration = "renclave_enclave_call_duration_seconds"
        static let connected = "renclave_enclave_connected"
        static let reconnects = "renclave_enclave_reconnects_total"
        static let keyLoaded = "renclave_quorum_key_loaded"
        static let sharesMissing = "renclave_quorum_shares_missing"
        static let rulesVersion = "renclave_rules_version"
        static let rulesEnd = "renclave_rules_valid_until_seconds"

        static let help = [
            (rulesVersion, "The version of the rules that the enclave holds, or 0."),
            (rulesEnd, "When the enclave's rules expire, in seconds since 1970, or 0."),
            (callDuration, "Duration of calls to the enclave, in seconds."),
            (connected, "Whether the gateway is connected to the enclave: 1 or 0."),
            (reconnects, "Reconnections to the enclave after a lost connection."),
            (keyLoaded, "Whether the enclave has its quorum key: 1 or 0."),
            (sharesMissing, "Number of shares that the enclave is still waiting for."),
        ]
    }
}
