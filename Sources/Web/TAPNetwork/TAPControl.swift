// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The operations on a TAP interface.
package protocol TAPControl: Sendable {
    /// Creates the interface, or completes it if it is ours. If everything exists, nothing changes.
    ///
    /// If it fails, everything stays as it was.
    ///
    /// Existing NAT is kept for the requested address, even if NAT is not requested.
    func up(_ settings: TAPSettings) throws(TAPError) -> TAPCompletion

    /// Removes only what ``up(_:)`` created.
    ///
    /// - Parameter keepsForwarding: whether to leave packet forwarding on if it is on.
    /// - Returns: the changes in order; empty if there was nothing to remove.
    func down(_ name: TAPName, keepsForwarding: Bool) throws(TAPError) -> [TAPChange]

    /// Restores the rules of each interface with NAT, if something else removed them.
    ///
    /// - Returns: the interfaces whose rules were missing.
    func renew() throws(TAPError) -> [TAPName]

    /// The current status; changes nothing.
    func status(_ name: TAPName) throws(TAPError) -> TAPStatus
}

/// The result of setting up an interface.
package struct TAPCompletion: Equatable, Sendable {
    /// The changes in order; empty if everything existed.
    package let changes: [TAPChange]
    /// Whether the guest has NAT, so that it reaches what the host reaches.
    package let hasNAT: Bool

    /// Creates a result from the changes and whether there is NAT.
    package init(changes: [TAPChange], hasNAT: Bool) {
        self.changes = changes
        self.hasNAT = hasNAT
    }
}

/// One change to the system.
package enum TAPChange: String, Equatable, Sendable {
    case madeInterface = "made_interface"
    case setAddress = "set_address"
    case switchedOn = "switched_on"
    case setRules = "set_nat_rules"
    case startedForwarding = "started_forwarding"
    case removedRules = "removed_nat_rules"
    case stoppedForwarding = "stopped_forwarding"
    case removedInterface = "removed_interface"
}
