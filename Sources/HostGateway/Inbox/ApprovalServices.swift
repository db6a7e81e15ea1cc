// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import Prometheus
import ServiceLifecycle

/// The gateway's parts for the inbox, the console and the webhook.
struct ApprovalServices: Sendable {
    let inbox: SharedInbox
    let webhook: Webhook?
    let watcher: EnclaveWatcher
    /// The origin of `CONSOLE_URL`.
    let console: String?
    let routes: [Route]
    let services: [any Service]

    init(
        _ settings: GatewaySettings, file: AuditFile?, audit: AuditWriter?, enclave: any JoiningEnclave, peers: Peers?,
        freeze: FreezeKeeper, on group: any EventLoopGroup, registry: PrometheusRegistry, logger: Logger
    ) throws(FileProblem) {
        if file != nil, file?.inbox == nil || file?.proposals == nil {
            logger.warning("the inbox will not outlive this gateway, because no file can be made beside AUDIT_FILE")
        }
        console = try settings.console.origin()
        webhook = try settings.webhook.map { settings throws(FileProblem) in
            try Webhook(settings, on: group, registry: registry, logger: logger)
        }
        inbox = SharedInbox(file: file?.inbox, enclave: enclave, peers: peers, webhook: webhook, logger: logger)
        let proposals = SharedProposals(
            file: file?.proposals, enclave: enclave, freeze: freeze, peers: peers, webhook: webhook, logger: logger)
        watcher = EnclaveWatcher(
            enclave: enclave, webhook: webhook, inbox: inbox, proposals: proposals, hadKey: file?.last != nil)
        routes =
            InboxRoutes(inbox: inbox, enclave: enclave, webhook: webhook, audit: audit, loops: group).routes
            + ProposalRoutes(proposals: proposals, webhook: webhook).routes
            + ConsoleRoutes(enclave: enclave, peers: peers, log: ActivityReader(file)).routes
            + PasskeyOffers(peers: peers).routes
            + AuditRoutes(file: file, peers: peers).routes + PeriodRoutes(file: file, peers: peers).routes
        // A single instance without an audit log is a trial. There, loading rules updates the origins.
        let watches: [any Service] = file != nil || webhook != nil || peers != nil ? [watcher] : []
        services = [inbox, proposals] + (webhook.map { [$0] } ?? []) + watches
    }
}
