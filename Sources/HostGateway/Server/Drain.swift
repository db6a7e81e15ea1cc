// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import ServiceLifecycle
import Synchronization

/// The time between the signal to stop and the end. The gateway still serves, but is not ready, so that load balancers
/// send new requests elsewhere before its ports close.
///
/// Services stop in reverse order, and only the handover of the grant comes after this one in the list.
final class Drain: Service {
    private let time: Duration
    private let logger: Logger
    private let begun = Atomic(false)

    /// - Parameter time: `DRAIN_MS`.
    init(time: Duration, logger: Logger) {
        self.time = time
        self.logger = logger
    }

    /// Whether the gateway is about to stop.
    var hasBegun: Bool { begun.load(ordering: .relaxed) }

    /// Waits for the signal, and then for the drain time.
    func run() async {
        try? await gracefulShutdown()
        guard time > .zero, !Task.isCancelled else { return }
        begun.store(true, ordering: .relaxed)
        logger.notice(
            "shutting down: still serving requests, but reporting not ready",
            metadata: ["duration_ms": "\(time.milliseconds)"])
        try? await Task.sleep(for: time)
    }
}
