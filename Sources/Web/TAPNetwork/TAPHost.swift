// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The system functions that ``TAPDevice`` needs: the kernel's interfaces, forwarding and packet filter, all in one
/// network namespace. Each function succeeds completely or changes nothing.
package protocol TAPHost: Sendable {
    /// Runs the body while no other process holds this lock in the same network namespace.
    ///
    /// - Throws: ``TAPError/busy`` if another process does not release it, and what the body throws.
    func locked<Value>(_ body: () throws(TAPError) -> Value) throws(TAPError) -> Value

    /// The interface with this name; nil if it does not exist.
    func link(_ name: InterfaceName) throws(TAPError) -> TAPLink?

    /// All addresses of all interfaces.
    func addresses() throws(TAPError) -> [TAPNeighbour]

    /// Creates a persistent TAP interface, which has its alias from the moment it becomes persistent.
    func makeTAP(_ name: InterfaceName, owner: UInt32?, alias: String) throws(TAPError)

    /// Changes the alias of an interface.
    func setAlias(_ alias: String, of index: Int32) throws(TAPError)

    /// Adds an address to an interface.
    func add(_ address: InterfaceAddress, to index: Int32) throws(TAPError)

    /// Brings an interface up.
    func switchOn(_ index: Int32) throws(TAPError)

    /// Removes an interface, even if a process is attached.
    func removeLink(_ index: Int32) throws(TAPError)

    /// Whether the kernel forwards IPv4 packets between interfaces (`net.ipv4.ip_forward`).
    func isForwarding() throws(TAPError) -> Bool

    /// Throws what ``setForwarding(_:)`` would throw, as far as it can be known in advance; changes nothing.
    func checkForwardingIsOurs() throws(TAPError)

    /// Turns forwarding on or off.
    func setForwarding(_ isOn: Bool) throws(TAPError)

    /// The names of all packet filter tables of the family `inet`.
    func ruleTables() throws(TAPError) -> [String]

    /// The content of a table, as printed by the packet filter.
    func ruleTable(_ name: String) throws(TAPError) -> String

    /// Creates a table, replacing an existing one with the same name.
    ///
    /// - Parameter text: the table, beginning with `table`.
    func replaceRuleTable(_ name: String, with text: String) throws(TAPError)

    /// Removes a table.
    func removeRuleTable(_ name: String) throws(TAPError)
}
