// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import Logging
import NIOCore
import NIOPosix
import Prometheus

/// The parts of a gateway, created from its settings. Only this type knows all of them.
struct GatewayParts {
    let settings: GatewaySettings
    let file: AuditFile?
    let eventLoopGroup: MultiThreadedEventLoopGroup
    let logger: Logger
    /// Tells this process from its peers.
    let identifier = "\(UInt64.random(in: 0...UInt64.max))"
    let registry = PrometheusRegistry()
    let networkThreads = NetworkThreads()
    let drain: Drain
    let lock: GatewayLock

    let enclaveMetrics: EnclaveMetrics
    let client: EnclaveClient
    let enclave: OwnEnclave
    let reports: EnclaveReports
    /// These are nil without `AUDIT_FILE`.
    let audit: AuditWriter?
    let fence: LogFence?

    /// These are nil without `PEERS`.
    let peers: Peers?
    let joinStatus: JoinStatus?
    let holder: GrantHolder?
    let handover: GrantHandover?
    let copier: AuditCopier?

    let store: Store
    let freeze: FreezeKeeper
    let restartGate: RestartGate

    /// The origin of `CONSOLE_URL`.
    let console: String?
    let webhook: Webhook?
    let inbox: SharedInbox
    let proposals: SharedProposals
    let uploads: SharedUploads
    let history: RulesHistory
    let signerReports: SharedReports
    let watcher: EnclaveWatcher

    init(
        _ settings: GatewaySettings, file: AuditFile?, eventLoopGroup: MultiThreadedEventLoopGroup,
        patience: PeerClient.Patience = .init(), logger: Logger
    ) throws(FileProblem) {
        self.settings = settings
        self.file = file
        self.eventLoopGroup = eventLoopGroup
        self.logger = logger
        let registry = registry
        Self.registerMetrics(of: settings, in: registry)
        drain = Drain(time: settings.drainTime, logger: logger)
        lock = try GatewayLock(settings.lock, logger: logger)

        enclaveMetrics = EnclaveMetrics(registry: registry)
        client = EnclaveClient(
            address: settings.socket, expectedUser: settings.enclaveUser,
            eventLoops: Array(eventLoopGroup.makeIterator()), metrics: enclaveMetrics, logger: logger)
        let enclave = OwnEnclave(client: client, timeout: .milliseconds(settings.enclaveTimeout))
        self.enclave = enclave
        reports = EnclaveReports(from: settings.socket, eventLoopGroup: eventLoopGroup, logger: logger)
        let audit = file.map { AuditWriter($0, enclave: enclave, registry: registry, logger: logger) }
        self.audit = audit
        fence = audit.map { [identifier] in LogFence(gateway: identifier, audit: $0, loops: eventLoopGroup) }

        peers =
            settings.peers.isEmpty
            ? nil : Peers(settings, patience: patience, eventLoopGroup: eventLoopGroup, logger: logger)
        joinStatus = peers == nil ? nil : JoinStatus()
        holder = peers.map { GrantHolder(peers: $0, enclave: enclave, timeout: .milliseconds(settings.enclaveTimeout)) }
        handover = peers.map { [fence] in GrantHandover(peers: $0, enclave: enclave, audit: audit, fence: fence) }
        copier = peers.flatMap { [identifier] peers in
            guard let folders = file?.copies, !folders.isEmpty else { return nil }
            return AuditCopier(folders, peers: peers, ownGateway: identifier, logger: logger)
        }
        if file != nil { Self.registerLag(of: copier, in: registry) }

        store = Store(files: file?.store, peers: peers, logger: logger)
        let freeze = FreezeKeeper(enclave: enclave, store: store)
        self.freeze = freeze
        let machines = peers.map { MachineFollower(peers: $0, enclave: enclave, freeze: freeze) }
        restartGate = RestartGate(enclave: enclave, freeze: freeze, follower: machines)

        console = try settings.console.origin()
        webhook = try settings.webhook.map { settings throws(FileProblem) in
            try Webhook(settings, on: eventLoopGroup, registry: registry, logger: logger)
        }
        signerReports = SharedReports(store: store)
        let notices = webhook.map { [signerReports] in InboxNotices($0, reports: signerReports) }
        inbox = SharedInbox(store: store, enclave: enclave, gateway: identifier, log: file, notices: notices)
        proposals = SharedProposals(store: store, enclave: enclave, freeze: freeze, webhook: webhook)
        uploads = SharedUploads(store: store, lock: lock)
        history = RulesHistory(store: store, lock: lock)
        watcher = EnclaveWatcher(
            enclave: enclave, webhook: webhook, inbox: inbox, proposals: proposals, sessions: lock.sessions,
            history: history, hadKey: file?.last != nil)
    }

    private static func registerLag(of copier: AuditCopier?, in registry: PrometheusRegistry) {
        let help =
            "Time since the copies of all peers' audit logs were last up to date, or 0 if the gateway keeps no copies."
        registry.gauge("renclave_audit_copy_lag_seconds", help: help) { (copier?.lag ?? .zero) / .seconds(1) }
    }

    private static func registerMetrics(of settings: GatewaySettings, in registry: PrometheusRegistry) {
        ProcessMetrics.register(in: registry)
        registry.gauge(
            "renclave_gateway_unprotected",
            help: "Whether the gateway listens on a non-loopback address without authentication: 1 or 0."
        ) {
            settings.isUnprotected ? 1 : 0
        }
    }
}

// MARK: - Services

extension GatewayParts {
    func watch<Observer>(_ observer: Observer, after delay: Duration = .zero) -> EnclaveWatch<Observer> {
        EnclaveWatch(enclave: enclave, observer: observer, delay: delay)
    }

    var needWatcher: NeedWatcher? {
        webhook.map { NeedWatcher(telling: $0, peers: peers, audit: audit, expectedKey: settings.expectedKey) }
    }

    var headroom: HeadroomProbe { HeadroomProbe(settings: settings.lock, lock: lock, inbox: inbox.own, copier: copier) }

    var warningWatcher: WarningWatcher? {
        webhook.map { WarningWatcher(telling: $0, probe: headroom, reports: signerReports) }
    }

    var follower: FleetFollower? { peers.map { FleetFollower(peers: $0, enclave: enclave, freeze: freeze) } }

    var storeService: Store.Service {
        Store.Service(store: store, holders: [freeze, inbox, proposals, uploads, history, signerReports])
    }

    var joiningService: JoiningService? {
        guard let peers, let joinStatus else { return nil }
        return JoiningService(
            directory: peers.directory, expectedKey: settings.expectedKey, enclave: enclave,
            eventLoopGroup: eventLoopGroup, manner: .init(patience: peers.patience), status: joinStatus,
            metrics: JoinMetrics(registry: registry), logger: logger)
    }

    /// One for each port.
    func listeners() -> [Listener] {
        let context = context(for: RouteTable(routeGroups.flatMap(\.routes)))
        return settings.ports.map { port in
            let scheme = settings.lock.tls == nil && port != settings.lock.browser?.port ? "http" : "https"
            return Listener(
                address: settings.address, port: port, url: "\(scheme)://\(settings.shownAddress):\(port)",
                gateway: context, eventLoopGroup: eventLoopGroup)
        }
    }

    private func context(for table: RouteTable) -> GatewayContext {
        let origins = OriginRules(isLoopbackOnly: settings.isLoopbackOnly, allowedNames: settings.allowedNames)
        return GatewayContext(
            dispatcher: RequestDispatcher(table: table, origins: origins, pages: inbox.pages, console: console),
            conventions: ConventionsConfiguration(
                timeout: .milliseconds(settings.requestTimeout), bodyLimit: settings.bodyBytes,
                identifiers: RequestIdentifier()),
            connections: ConnectionLimit(settings.connectionLimit),
            admission: Admission(inFlightLimit: settings.inFlightLimit, queueLimit: settings.queueLimit),
            bodyBudget: BodyBudget(), enclave: client, lock: lock, audit: audit, drain: drain,
            metrics: GatewayMetrics(
                routes: table.routes.map { .init(method: $0.method.rawValue, path: $0.path) },
                registry: registry, inInbox: { [inbox] in inbox.waitingCount }),
            logger: logger)
    }
}
