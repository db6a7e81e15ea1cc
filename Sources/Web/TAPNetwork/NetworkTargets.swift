// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The interface and the targets of a network test.
package struct NetworkTargets: Sendable, Equatable {
    package let interface: InterfaceName
    /// The guest's address in the interface's network.
    package let guest: InterfaceAddress
    /// The gateway to test; nil to skip it.
    package let gateway: IPAddress?
    /// In the order in which they are asked; if empty, no name is tested.
    package let nameServers: [Endpoint]
    /// The outside address that must answer echo requests; nil to skip it.
    package let testAddress: IPAddress?
    /// The name to look up; nil to skip it.
    package let testHostName: HostName?
    /// The page to request; nil to skip it.
    package let testPage: WebAddress?

    package init(
        interface: InterfaceName,
        guest: InterfaceAddress,
        gateway: IPAddress?,
        nameServers: [Endpoint],
        testAddress: IPAddress?,
        testHostName: HostName?,
        testPage: WebAddress?
    ) {
        self.interface = interface
        self.guest = guest
        self.gateway = gateway
        self.nameServers = nameServers
        self.testAddress = testAddress
        self.testHostName = testHostName
        self.testPage = testPage
    }
}
