// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOPosix

extension GatewayParts {
    /// Every route of the gateway is in one of these groups, and each group is a file of this folder.
    var routeGroups: [any RouteGroup] {
        let (timeout, network) = (enclave.timeout, networkRoutes)
        let wallets = WalletServices(
            timeout: timeout, holder: holder, restartGate: restartGate, inbox: inbox, webhook: webhook, fence: fence)
        let fleet = FleetRuns(enclave: enclave, peers: peers, freeze: freeze)
        let freezeRoutes = FreezeRoutes(fleet: fleet)
        return [
            serviceRoutes(reporting: network),
            SeedRoutes(timeout: timeout),
            WalletRoutes(timeout: timeout, services: wallets, freezeRoutes: freezeRoutes, watcher: watcher),
            RulesOfferRoutes(store: store),
            BudgetRoutes(fleet: fleet, handover: handover, fence: fence, copier: copier, bodyBytes: settings.bodyBytes),
            freezeRoutes,
            GrantOfferRoutes(store: store, freeze: freeze),
            MachineRoutes(enclave: enclave, peers: peers, freeze: freeze, restartGate: restartGate),
            InboxRoutes(inbox: inbox, enclave: enclave, gateway: identifier),
            DecisionRoutes(inbox: inbox, enclave: enclave, audit: audit, loops: eventLoopGroup),
            ProposalRoutes(proposals: proposals, webhook: webhook),
            UploadRoutes(uploads: uploads, webhook: webhook),
            ConsoleRoutes(enclave: enclave, peers: peers, log: ActivityReader(file)),
            PasskeyOfferRoutes(store: store),
            ReportRoutes(reports: signerReports),
            SignInRoutes(fleet: fleet, sessions: lock.sessions),
            AuditRoutes(file: file, history: history, peers: peers, gateway: identifier),
            PeriodRoutes(file: file, peers: peers, gateway: identifier),
            GenesisRoutes(timeout: timeout),
            memberRoutes,
            ShareRoutes(timeout: timeout),
            ForwardingRoutes(timeout: timeout),
            network,
        ]
    }

    private func serviceRoutes(reporting network: NetworkRoutes) -> ServiceRoutes {
        ServiceRoutes(
            timeout: enclave.timeout, readiness: readiness, registry: registry, enclaveMetrics: enclaveMetrics,
            startedAt: .now, isUnprotected: settings.isUnprotected,
            installation: Installation(settings: settings, lock: lock, audit: audit, copier: copier, webhook: webhook),
            budgets: BudgetMetrics(registry: registry), machine: MachineMetrics(registry: registry),
            headroom: headroom, joining: joinStatus, drain: drain, lastNetworkTest: { network.test.last })
    }

    private var readiness: Readiness {
        var readiness = Readiness(
            states: settings.readyStates, expectedKey: settings.expectedKey,
            lastWords: { [reports] in reports.lastWords })
        guard settings.isReadyOnlyToSign else { return readiness }
        readiness.auditProblem = { [audit] in
            guard let audit else { return "AUDIT_FILE is not set" }
            return audit.obstacle
        }
        return readiness
    }

    private var memberRoutes: MemberRoutes {
        var routes = MemberRoutes(timeout: enclave.timeout)
        if let peers { routes.announce = { await peers.announce($0) } }
        return routes
    }

    private var networkRoutes: NetworkRoutes {
        let (probes, eventLoop) = (NetworkProbes(targets: settings.network), eventLoopGroup.next())
        return NetworkRoutes(
            targets: settings.network,
            test: SharedNetworkTest(
                probes: probes, pool: networkThreads.pool, eventLoop: eventLoop,
                metrics: NetworkMetrics(registry: registry), logger: logger),
            standing: SharedNetworkStanding(probes: probes, pool: networkThreads.pool, eventLoop: eventLoop))
    }
}
