// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ServiceLifecycle

/// The gateway's parts for budgets and the freeze.
struct BudgetServices: Sendable {
    let freeze: FreezeKeeper
    /// Both are nil without peers.
    let holder: GrantHolder?
    private let handover: GrantHandover?
    let routes: BudgetRoutes

    init(enclave: any JoiningEnclave, peers: Peers?, file: FreezeFile?, audit: AuditWriter?, settings: GatewaySettings)
    {
        freeze = FreezeKeeper(enclave: enclave, file: file)
        holder = peers.map { GrantHolder(peers: $0, enclave: enclave, timeout: .milliseconds(settings.enclaveTimeout)) }
        handover = peers.map { GrantHandover(peers: $0, enclave: enclave, audit: audit) }
        routes = BudgetRoutes(
            enclave: enclave, peers: peers, handover: handover, freeze: freeze, bodyBytes: settings.bodyBytes)
    }

    /// The services that stop after the ports have closed.
    var behindListeners: [any Service] {
        guard let holder, let handover else { return [freeze] }
        return [freeze, holder, GrantHandover.AfterServing(handover: handover)]
    }

    /// The service that gets the signal to stop first.
    var first: [any Service] { handover.map { [GrantHandover.WhileServing(handover: $0)] } ?? [] }
}
