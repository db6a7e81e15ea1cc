// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Contract
import NodeAccess
package import TextFormats

/// Asks for the `Transfer` events of some addresses with `eth_getLogs`, which EVM chains and Tron both have.
package struct EventQuery: Sendable {
    /// Calls `eth_getLogs` with a filter.
    package typealias GetLogs = @Sendable (JSONValue) async throws -> JSONNode?

    /// The end of a range at which a page begins.
    package enum End: Sendable {
        case oldest, newest
    }

    /// The error code for pruned history, from EIP-4444. java-tron has it since 4.8.3.
    package static let prunedCode = 4444

    let tokens: [[UInt8]]
    /// From ``TransferEvent/topic(of:)``.
    var holders: [JSONValue]
    let directions: [HoldingTransfer.Direction]
    let getLogs: GetLogs

    package init(
        tokens: [[UInt8]], holders: [JSONValue], directions: [HoldingTransfer.Direction], getLogs: @escaping GetLogs
    ) {
        self.tokens = tokens
        self.holders = holders
        self.directions = directions
        self.getLogs = getLogs
    }

    /// Asks for as many of the blocks as the node accepts.
    ///
    /// - Parameter check: gets the page's first block after a refusal, and throws if no smaller page could help.
    package func page(
        of blocks: ClosedRange<Int64>, from end: End = .oldest, _ size: inout PageSize,
        check: (Int64) async throws -> Void = { _ in }
    ) async throws -> EventPage {
        let edge = end == .oldest ? blocks.lowerBound : blocks.upperBound
        var (spareTries, isChecked) = (2, false)
        while true {
            let count = min(size.blocks, Int64(blocks.count))
            let asked = end == .oldest ? edge...(edge + count - 1) : (edge - count + 1)...edge
            do {
                let page = try await page(of: asked, addresses: size.addresses)
                size.accept(count)
                return page
            } catch let failure as ChainReader.Failure where !failure.isRateLimit && !failure.isLag {
                // Nodes prune their oldest blocks.
                guard failure.code != Self.prunedCode || end == .newest else { throw failure }
                if !isChecked || count == 1 { try await check(edge) }
                isChecked = true
                if size.refuse(count, addresses: holders.count) { continue }
                guard spareTries > 0 else { throw failure }
                spareTries -= 1
            }
        }
    }

    /// One call for each direction, and for each so many addresses.
    func page(of blocks: ClosedRange<Int64>, addresses: Int) async throws -> EventPage {
        var responses: [JSONNode] = []
        for start in stride(from: 0, to: holders.count, by: addresses) {
            let own = JSONValue.array(Array(holders[start...].prefix(addresses)))
            for direction in directions {
                let topics: [JSONValue] = direction == .outgoing ? [own] : [.null, own]
                let logs = try await getLogs([
                    "fromBlock": .quantity(blocks.lowerBound), "toBlock": .quantity(blocks.upperBound),
                    "address": .array(tokens.map(JSONValue.data)),
                    "topics": .array([.data(TransferEvent.topic)] + topics),
                ])
                guard let logs else { throw ChainReader.Failure.lacks("the events of block \(blocks.lowerBound)") }
                responses.append(logs)
            }
        }
        return EventPage(blocks: blocks, responses: responses)
    }
}
