// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore

/// What every connection of the gateway shares. A class, because each copy of a struct would count all its
/// references.
final class GatewayContext: Sendable {
    let dispatcher: RequestDispatcher
    let conventions: ConventionsConfiguration
    let connections: ConnectionLimit
    let admission: Admission
    let bodyBudget: BodyBudget
    let enclave: EnclaveClient
    let lock: GatewayLock?
    let audit: AuditWriter?
    let drain: Drain
    let metrics: GatewayMetrics
    let logger: Logger
    let logLevel: Logger.Level

    init(
        dispatcher: RequestDispatcher, conventions: ConventionsConfiguration, connections: ConnectionLimit,
        admission: Admission, bodyBudget: BodyBudget, enclave: EnclaveClient, lock: GatewayLock? = nil,
        audit: AuditWriter? = nil, drain: Drain, metrics: GatewayMetrics,
        logger: Logger
    ) {
        self.dispatcher = dispatcher
        self.conventions = conventions
        self.connections = connections
        self.admission = admission
        self.bodyBudget = bodyBudget
        self.enclave = enclave
        self.lock = lock
        self.audit = audit
        self.drain = drain
        self.metrics = metrics
        self.logger = logger
        logLevel = logger.logLevel
    }
}
