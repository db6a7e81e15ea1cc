// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ServiceLifecycle

/// The gateway's parts for budgets and the freeze, and for servers, which store both.
struct BudgetServices: Sendable {
    let freeze: FreezeKeeper
    /// Both are nil without peers.
    let holder: GrantHolder?
    private let handover: GrantHandover?
    let resumption: Resumption
    let routes: [Route]

    init(enclave: any JoiningEnclave, peers: Peers?, file: FreezeFile?, audit: AuditWriter?, settings: GatewaySettings)
    {
        let freeze = FreezeKeeper(enclave: enclave, file: file)
        self.freeze = freeze
        let follower = peers.map { MachineFollower(peers: $0, enclave: enclave, freeze: freeze) }
        resumption = Resumption(enclave: enclave, freeze: freeze, follower: follower)
        holder = peers.map { GrantHolder(peers: $0, enclave: enclave, timeout: .milliseconds(settings.enclaveTimeout)) }
        handover = peers.map { GrantHandover(peers: $0, enclave: enclave, audit: audit) }
        let budgets = BudgetRoutes(
            enclave: enclave, peers: peers, handover: handover, freeze: freeze, bodyBytes: settings.bodyBytes)
        let machines = MachineRoutes(enclave: enclave, peers: peers, freeze: freeze, resumption: resumption)
        routes = budgets.routes + machines.routes
    }

    /// The services that stop after the ports have closed.
    var behindListeners: [any Service] {
        guard let holder, let handover else { return [freeze, resumption] }
        return [freeze, resumption, holder, GrantHandover.AfterServing(handover: handover)]
    }

    /// The service that gets the signal to stop first.
    var first: [any Service] { handover.map { [GrantHandover.WhileServing(handover: $0)] } ?? [] }
}
