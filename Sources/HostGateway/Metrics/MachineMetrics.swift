// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Contract
import Synchronization

/// The metrics of a server's stored state, as the enclave tells them at each scrape. On other levels, all are 0.
final class MachineMetrics: Sendable {
    private let status = Mutex<MachineStatus?>(nil)

    init(registry: PrometheusRegistry) {
        func gauge(_ name: String, _ help: String, _ isTrue: @escaping @Sendable (MachineStatus) -> Bool) {
            registry.gauge(name, help: help) { [self] in status.withLock { $0.map(isTrue) == true ? 1 : 0 } }
        }
        gauge("renclave_state_unwritable", "Whether the server is unable to write its state: 1 or 0.") {
            !$0.isWritable
        }
        gauge(
            "renclave_floor_unknown",
            "Whether a restarted server is waiting for a peer or a member to confirm its rules: 1 or 0."
        ) {
            $0.awaitsFloor
        }
        gauge("renclave_grant_stored", "Whether a locked server has the budget grant stored on its disk: 1 or 0.") {
            $0.grant == .stored
        }
    }

    func note(_ machine: MachineStatus?) { status.withLock { $0 = machine } }
}
