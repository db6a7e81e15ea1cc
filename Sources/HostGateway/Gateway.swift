// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import CLinux
import HTTPTypes
package import Logging
import NIOCore
package import NIOPosix
package import ServiceLifecycle

/// Creates the gateway's services from its settings. Only this type knows all of them.
package enum Gateway {
    /// The maximum number of event loops. Each has a link to the enclave, which accepts 16, so that two gateways can
    /// connect.
    package static let mostEventLoops = 8

    /// The services in the order in which they start. They stop in reverse order.
    package static func services(
        _ settings: GatewaySettings,
        audit file: AuditFile?,
        eventLoopGroup: MultiThreadedEventLoopGroup,
        logger: Logger
    ) throws(FileProblem) -> [any Service] {
        // Each connection needs a file descriptor. If the kernel refuses, the limit stays as it is.
        _ = renclave_raise_open_files()
        let registry = PrometheusRegistry()
        ProcessMetrics.register(in: registry)
        let enclaveMetrics = EnclaveMetrics(registry: registry)
        let enclave = EnclaveClient(
            address: settings.socket,
            expectedUser: settings.enclaveUser,
            eventLoops: Array(eventLoopGroup.makeIterator()),
            metrics: enclaveMetrics,
            logger: logger
        )
        let reports = EnclaveReports(from: settings.socket, eventLoopGroup: eventLoopGroup, logger: logger)
        let joining = settings.peers.isEmpty ? nil : JoinStatus()
        let network = NetworkThreads()
        let drain = Drain(time: settings.drainTime, logger: logger)
        let own = OwnEnclave(client: enclave, timeout: .milliseconds(settings.enclaveTimeout))
        let lock = try GatewayLock(settings.lock, logger: logger)
        let audit = file.map { AuditWriter($0, enclave: own, registry: registry, logger: logger) }
        let peers = settings.peers.isEmpty ? nil : Peers(settings, eventLoopGroup: eventLoopGroup, logger: logger)
        let budgets = BudgetServices(enclave: own, peers: peers, file: file?.freeze, audit: audit, settings: settings)
        let approvals = try ApprovalServices(
            settings, file: file, audit: audit, enclave: own, peers: peers, freeze: budgets.freeze, on: eventLoopGroup,
            registry: registry, logger: logger)
        let table = routes(
            settings, networkRoutes(settings, network, eventLoopGroup.next(), registry, logger), registry,
            enclaveMetrics, joining, peers, drain, readiness(settings, audit, reports), budgets, approvals,
            Installation(settings: settings, lock: lock, audit: audit, webhook: approvals.webhook))
        registry.gauge(
            "renclave_gateway_unprotected", help: "Whether it listens beyond loopback without authentication: 1 or 0."
        ) {
            settings.isUnprotected ? 1 : 0
        }
        let gateway = context(settings, table, approvals, enclave, lock, audit, registry, drain, logger)
        let scheme = settings.lock.tls == nil ? "http" : "https"
        let listeners = settings.ports.map { port in
            Listener(
                address: settings.address, port: port, url: "\(scheme)://\(settings.shownAddress):\(port)",
                gateway: gateway, eventLoopGroup: eventLoopGroup)
        }
        let needs = NeedWatcher(
            telling: approvals.webhook, enclave: own, peers: peers, audit: audit, expectedKey: settings.expectedKey)
        let watches: [any Service] = approvals.services + (needs.map { [$0] } ?? [])
        let services: [any Service] =
            [network, reports, lock, enclave] + (audit.map { [$0] } ?? []) + budgets.behindListeners
            + watches + listeners
        guard let joining, let peers else { return services + [drain] }
        return services + fleetServices(settings, own, peers, registry, joining, budgets.freeze) + [drain]
            + budgets.first
    }

    private static func readiness(
        _ settings: GatewaySettings, _ audit: AuditWriter?, _ reports: EnclaveReports
    ) -> Readiness {
        var readiness = Readiness(
            states: settings.readyStates, expectedKey: settings.expectedKey, lastWords: { reports.lastWords })
        guard settings.isReadyOnlyToSign else { return readiness }
        readiness.auditProblem = {
            guard let audit else { return "AUDIT_FILE is not set" }
            return audit.obstacle
        }
        return readiness
    }

    private static func networkRoutes(
        _ settings: GatewaySettings,
        _ threads: NetworkThreads,
        _ eventLoop: any EventLoop,
        _ registry: PrometheusRegistry,
        _ logger: Logger
    ) -> NetworkCalls {
        let probes = NetworkProbes(targets: settings.network)
        return NetworkCalls(
            targets: settings.network,
            test: SharedNetworkTest(
                probes: probes,
                pool: threads.pool,
                eventLoop: eventLoop,
                metrics: NetworkMetrics(registry: registry),
                logger: logger
            ),
            standing: SharedNetworkStanding(probes: probes, pool: threads.pool, eventLoop: eventLoop)
        )
    }

    private static func fleetServices(
        _ settings: GatewaySettings,
        _ enclave: OwnEnclave,
        _ peers: Peers,
        _ registry: PrometheusRegistry,
        _ status: JoinStatus,
        _ freeze: FreezeKeeper
    ) -> [any Service] {
        [
            JoiningService(
                directory: peers.directory, expectedKey: settings.expectedKey, enclave: enclave,
                eventLoopGroup: peers.eventLoopGroup, manner: .init(patience: peers.patience), status: status,
                metrics: JoinMetrics(registry: registry), logger: peers.logger),
            FleetFollower(peers: peers, enclave: enclave, freeze: freeze),
        ]
    }

    private static func routes(
        _ settings: GatewaySettings,
        _ network: NetworkCalls,
        _ registry: PrometheusRegistry,
        _ enclaveMetrics: EnclaveMetrics,
        _ joining: JoinStatus?,
        _ peers: Peers?,
        _ drain: Drain,
        _ readiness: Readiness,
        _ budgets: BudgetServices,
        _ approvals: ApprovalServices,
        _ installation: Installation
    ) -> RouteTable {
        let timeout = TimeAmount.milliseconds(settings.enclaveTimeout)
        let service = ServiceCalls(
            timeout: timeout,
            readiness: readiness,
            registry: registry,
            enclaveMetrics: enclaveMetrics,
            startedAt: .now,
            isUnprotected: settings.isUnprotected,
            installation: installation,
            budgets: BudgetMetrics(registry: registry),
            machine: MachineMetrics(registry: registry),
            joining: joining,
            drain: drain,
            lastNetworkTest: { network.test.last }
        )
        var members = MemberCalls(timeout: timeout)
        if let peers { members.announce = { await peers.announce($0) } }
        let wallets = WalletServices(
            timeout: timeout, holder: budgets.holder, resumption: budgets.resumption, inbox: approvals.inbox,
            webhook: approvals.webhook)
        return RouteTable(
            service.routes + SeedCalls(timeout: timeout).routes
                + WalletRoutes(timeout: timeout, services: wallets, freeze: budgets.freeze, watcher: approvals.watcher)
                .routes
                + RulesOffers().routes + budgets.routes + approvals.routes
                + GenesisCalls(timeout: timeout).routes + members.routes
                + [SharesCall(timeout: timeout).route] + ForwardingCalls(timeout: timeout).routes + network.routes
        )
    }

    private static func context(
        _ settings: GatewaySettings,
        _ table: RouteTable,
        _ approvals: ApprovalServices,
        _ enclave: EnclaveClient,
        _ lock: GatewayLock,
        _ audit: AuditWriter?,
        _ registry: PrometheusRegistry,
        _ drain: Drain,
        _ logger: Logger
    ) -> GatewayContext {
        GatewayContext(
            dispatcher: RequestDispatcher(
                table: table,
                origins: OriginRules(
                    isLoopbackOnly: settings.isLoopbackOnly,
                    allowedNames: settings.allowedNames
                ),
                pages: approvals.inbox.pages,
                console: approvals.console
            ),
            conventions: ConventionsConfiguration(
                timeout: .milliseconds(settings.requestTimeout),
                bodyLimit: settings.bodyBytes,
                identifiers: RequestIdentifier()
            ),
            connections: ConnectionLimit(settings.connectionLimit),
            admission: Admission(inFlightLimit: settings.inFlightLimit, queueLimit: settings.queueLimit),
            bodyBudget: BodyBudget(),
            enclave: enclave,
            lock: lock,
            audit: audit,
            drain: drain,
            metrics: GatewayMetrics(
                routes: table.routes.map { .init(method: $0.method.rawValue, path: $0.path) },
                registry: registry, inInbox: { approvals.inbox.waitingCount }
            ),
            logger: logger
        )
    }
}
