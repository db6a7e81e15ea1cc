// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The four parts of a network test. Each blocks its caller at most until its deadline, and they are independent, so
/// they can run in parallel. A part without a target returns nil.
package struct ConnectivityTest: Sendable {
    package let targets: NetworkTargets

    package init(targets: NetworkTargets) {
        self.targets = targets
    }

    /// Sends echo requests to the gateway.
    package func pingGateway(until deadline: Deadline) -> EchoReport? {
        targets.gateway.map { EchoTest(target: $0).run(until: deadline) }
    }

    /// Sends echo requests to the outside address.
    package func pingOutside(until deadline: Deadline) -> EchoReport? {
        targets.testAddress.map { EchoTest(target: $0).run(until: deadline) }
    }

    /// Looks up the test's name; also returns nil if there is no name server.
    package func queryName(until deadline: Deadline) -> NameReport? {
        guard let name = targets.testHostName, !targets.nameServers.isEmpty else { return nil }
        return NameQuery(hostName: name, servers: targets.nameServers).run(until: deadline)
    }

    /// Requests the test's page once, after looking up its name with the name servers.
    package func fetchPage(until deadline: Deadline) -> WebReport? {
        targets.testPage.map { WebTest(page: $0, servers: targets.nameServers).run(until: deadline) }
    }
}
