// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Intent
import NodeAccess

/// What became of the permissions that were signed before a period. The log has neither their use nor their expiry.
struct EarlierUse: Sendable {
    /// Mined approvals, and transfers that match an authorization.
    var executions: [Execution] = []
    /// The entries of the authorizations whose past wasn't read.
    var untraced: [String] = []
}

extension ChainHistory {
    /// What others have taken from the addresses. Only this needs the past.
    private func withdrawals(in scope: ChainScope) -> [Flow] {
        executions.lazy.filter { $0.signer == nil }.flatMap(\.flows).filter { scope.addresses.contains($0.from ?? "") }
    }

    /// Finds the earlier approvals that were mined, because each replaces or revokes an allowance.
    mutating func addEarlierApprovals(
        in scope: ChainScope, _ receipt: (_ id: String, _ payer: String) async throws -> Execution?
    ) async throws {
        let holdings = Set(withdrawals(in: scope).map { Holding(address: $0.from ?? "", asset: $0.asset) })
        for permission in scope.log.permissions where holdings.contains(permission.holding) {
            guard let id = permission.transaction, permission.time <= opening.block.time + Permissions.clockSkew,
                var found = try await receipt(id, permission.holding.address), found.block <= opening.block.number
            else { continue }
            found.time = permission.time
            past.executions.append(found)
        }
    }

    /// Looks for the use of the earlier authorizations that match a transfer in the period.
    ///
    /// A run that continues another knows this from its state.
    mutating func addEarlierTransfers(
        _ events: TransferEvents, id: ([UInt8]) -> String, block: @escaping @Sendable (Int64) async throws -> BlockMark
    ) async throws {
        let (scope, start) = (events.scope, opening.block)
        guard scope.earlier == nil else { return }
        let taken = Set(withdrawals(in: scope))
        // A block's time is rounded down to a second.
        let earlier = scope.log.permissions.filter { $0.isExact && $0.time < start.time + 1000 }
        past.untraced = earlier.map(\.entry)
        let needed = earlier.filter { taken.contains($0.flow) }
        guard let first = needed.map(\.time).min() else { return }
        let narrow = ChainScope(
            chain: scope.chain, addresses: Set(needed.map(\.holding.address)), tokens: Set(needed.map(\.flow.asset)),
            log: scope.log, start: .time(first - Permissions.clockSkew), until: nil, finalized: start)
        let logged = Set(scope.log.transactions.lazy.compactMap(\.id))
        var found = ChainHistory(opening: opening, closing: opening)
        do {
            let ends = try await narrow.emptyHistory(block: block)
            // Where the node has pruned their past, the authorizations stay untraced.
            guard ends.gaps.lost.isEmpty else { return }
            try await TransferEvents(scope: narrow, getLogs: events.getLogs).scan(
                after: ends.opening.block.number, through: start.number
            ) {
                guard taken.contains($0.flow), !logged.contains(id($0.transaction)) else { return }
                found.executions.append(Execution(id: id($0.transaction), block: $0.block, flows: [$0.flow]))
            }
        } catch let failure as ChainReader.Failure where failure.lacksState {
            return
        }
        try await found.addTimes(block, in: scope)
        past.executions += found.executions
        past.untraced = earlier.filter { !taken.contains($0.flow) }.map(\.entry)
    }
}
