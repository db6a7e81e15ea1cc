// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Session

/// What a member can know of freezes: from their own record, and from the statuses that gateways keep.
package struct FreezeHistory: Sendable {
    private let memory: RulesMemory
    /// Verified.
    private var statuses: [ProvenRun]
    /// The member's own, and those that gateways keep for locked servers. Only an enclave verifies them.
    private var orders: [SignedText]

    /// From the member's record alone.
    init(of quorumKey: QuorumPublicKey, in session: any ToolSession) throws(CommandFailure) {
        memory = RulesMemory(quorumKey: quorumKey.fingerprint, in: session)
        statuses = try [memory.freeze()].compactMap(\.self)
        orders = try [memory.freezeOrder()].compactMap(\.self)
    }

    /// Also asks the gateway and its peers. One of an earlier release tells nothing.
    ///
    /// - Parameter runs: fresh statuses.
    package init(
        of quorumKey: QuorumPublicKey, runs: [ProvenRun], asking client: GatewayClient, in session: any ToolSession
    ) async throws(CommandFailure) {
        try self.init(of: quorumKey, in: session)
        statuses += runs
        let kept = try await Self.kept(by: client)
        statuses += kept.compactMap { try? ProvenRun($0, by: quorumKey) }
        orders += kept.filter { $0.freezeOrder != nil && !orders.contains($0) }
    }

    /// The highest version in the verified statuses that a gateway and its peers keep. It reads no record.
    static func highestVersion(
        of quorumKey: QuorumPublicKey, keptBy client: GatewayClient
    ) async throws(CommandFailure) -> UInt64 {
        let runs = try await kept(by: client).compactMap { try? ProvenRun($0, by: quorumKey) }
        return runs.map { UInt64($0.status.rulesVersion) }.max() ?? 0
    }

    private static func kept(by client: GatewayClient) async throws(CommandFailure) -> [SignedText] {
        let answer = try await client.call(BudgetCalls.offered)
        guard answer.status != 404 else { return [] }
        return try answer.read(BudgetCalls.offered, from: client.address) { body throws(RequestError) in
            try (body[BudgetCalls.freezes] ?? []).map(SignedText.init)
        }
    }

    /// Adds fresh statuses.
    mutating func add(_ runs: [ProvenRun]) { statuses += runs }

    /// The highest version that the member has approved, or that a run is known to have had.
    package var highestVersion: UInt64 {
        get throws(CommandFailure) {
            try max(memory.highest, statuses.map { UInt64($0.status.rulesVersion) }.max() ?? 0)
        }
    }

    /// The orders that no known status of a run has confirmed or overtaken.
    var openOrders: [SignedText] {
        get throws(CommandFailure) {
            var open: [SignedText] = []
            for order in orders where try isOpen(order) { open.append(order) }
            return open
        }
    }

    private func isOpen(_ order: SignedText) throws(CommandFailure) -> Bool {
        guard let void = order.freezeOrder?.voidVersion else { return false }
        let isConfirmed = statuses.contains { $0.status.isFrozen && $0.status.rulesVersion >= void }
        if isConfirmed || statuses.contains(where: { $0.status.hasRules(above: void) }) { return false }
        return try memory.lastSightOfRules(above: void) == nil
    }

    /// The highest freeze. Each restart repeats it, so its earliest status tells when it began.
    var freeze: ProvenRun? {
        let frozen = statuses.filter(\.status.isFrozen)
        let void = frozen.map(\.status.rulesVersion).max()
        return frozen.filter { $0.status.rulesVersion == void }.min { $0.status.time < $1.status.time }
    }

    /// The same, unless higher rules are known to have been in force after it.
    var standingFreeze: ProvenRun? {
        get throws(CommandFailure) {
            guard let freeze else { return nil }
            let (void, time) = (freeze.status.rulesVersion, freeze.status.time)
            if statuses.contains(where: { $0.status.hasRules(above: void) && $0.status.time > time }) { return nil }
            if let sight = try memory.lastSightOfRules(above: void), sight > time { return nil }
            return freeze
        }
    }
}
