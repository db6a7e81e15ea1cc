// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// A node's responses to `eth_getLogs` for some blocks.
package struct EventPage: Sendable {
    /// An event, and where it is.
    package struct Entry: Sendable {
        package let transaction: [UInt8]
        package let block: Int64
        /// Its `logIndex`, or else its place in the page.
        package let position: Int64
        package let event: TransferEvent
    }

    /// What tells an event from an equal one. Providers repeat events, and list those of a reorg as removed.
    private struct Identity: Hashable {
        let transaction: [UInt8]
        let blockHash: [UInt8]?
        /// nil if the node tells none, so that equal events can't be told from repeated ones.
        let index: Int64?
    }

    package let blocks: ClosedRange<Int64>
    package let responses: [JSONNode]

    package init(blocks: ClosedRange<Int64>, responses: [JSONNode]) {
        self.blocks = blocks
        self.responses = responses
    }

    /// Each standard event of these blocks, once.
    package func entries() throws -> [Entry] {
        var listed: [(identity: Identity, entry: Entry)] = []
        var removed: Set<Identity> = []
        for node in try responses.flatMap({ try $0.list() }) {
            guard let event = try TransferEvent(log: node), event.isStandard else { continue }
            let log = try node.object()
            let identity = try Identity(
                transaction: log.required("transactionHash").hex(count: 32), blockHash: log["blockHash"]?.hex(),
                index: log["logIndex"]?.whole())
            if try log["removed"]?.truth() == true {
                removed.insert(identity)
                continue
            }
            // Another page asks for the other blocks.
            let block = try log.required("blockNumber").whole()
            guard blocks.contains(block) else { continue }
            let position = identity.index ?? Int64(listed.count)
            listed.append(
                (identity, Entry(transaction: identity.transaction, block: block, position: position, event: event)))
        }
        listed.removeAll { removed.contains($0.identity) }
        // A transaction is in one block only.
        let latest = Dictionary(listed.map { ($0.identity.transaction, $0.identity) }) { _, later in later }
        var taken: Set<Identity> = []
        return listed.filter { identity, _ in
            guard latest[identity.transaction]?.blockHash == identity.blockHash else { return false }
            return identity.index == nil || taken.insert(identity).inserted
        }.map(\.entry)
    }
}
