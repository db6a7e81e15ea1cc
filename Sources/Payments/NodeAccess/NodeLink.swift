// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import GatewayAccess
import NodeCache
package import Timing

/// The way to one node. All copies of this value share its queue, and what it has said lately.
package struct NodeLink: Sendable {
    let address: NodeAddress
    let clock: any SignerClock
    let gate: NodeGate
    let view: SharedView

    /// - Parameter rate: the provider's limit in calls a second, if the operator has stated it.
    package init(to address: NodeAddress, rate: Double?, waiting: NodeWaiting, clock: any SignerClock) {
        self.address = address
        self.clock = clock
        gate = NodeGate(of: address.server.text, rate: rate, waiting: waiting, clock: clock)
        view = SharedView { clock.now }
    }
}

/// The nodes of one chain.
package struct ChainNodes: Sendable {
    /// nil for an EVM chain that only its nodes name.
    package let chain: ChainName?
    /// The first is used until it fails.
    package var nodes: [NodeLink]

    package init(_ chain: ChainName?, nodes: [NodeLink]) {
        self.chain = chain
        self.nodes = nodes
    }
}
