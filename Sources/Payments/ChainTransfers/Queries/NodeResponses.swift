// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
package import NodeAccess
package import TextFormats

/// A block's place and time.
package struct BlockMark: Equatable, Sendable {
    /// On Solana, its slot.
    package let number: Int64
    /// Milliseconds since 1970.
    package let time: Int64

    package init(number: Int64, time: Int64) {
        self.number = number
        self.time = time
    }
}

extension JSONNode {
    /// A number in any form that nodes use. It is small enough for sums, and for seconds as milliseconds.
    package func whole() throws -> Int64 { Int64(try amount(bits: 52).low) }

    /// Nodes send at most 32 MiB.
    package func list() throws -> [JSONNode] { try elements(atMost: 1 << 20) }
}

extension JSONValue {
    /// A number as Ethereum writes it.
    package static func quantity(_ number: Int64) -> JSONValue { .string("0x" + String(number, radix: 16)) }

    /// Bytes as Ethereum writes them.
    package static func data(_ bytes: [UInt8]) -> JSONValue { .string("0x" + Hex.encode(bytes)) }
}

extension ChainReader.Failure {
    /// For a response that a decoder has refused.
    package static var unreadable: Self { Self("The node sent a response that can't be read.") }

    /// For a state that the node has dropped for good.
    package static func lacksState(of block: String) -> Self { lacksHistory("the state of \(block)") }

    /// For what the node has dropped for good.
    package static func lacksHistory(_ what: String) -> Self {
        var failure = lacks(what)
        (failure.lacksState, failure.isRefusal) = (true, true)
        return failure
    }

    /// For what the node should have, and may have later.
    package static func lacks(_ what: String) -> Self {
        Self("The node doesn't have \(what). Use a node that keeps its history.")
    }

    /// Tries a call three times, because a run makes thousands, and providers fail a few at random.
    package static func retrying<Value>(_ call: () async throws -> Value) async throws -> Value {
        for _ in 0..<2 {
            do {
                return try await call()
            } catch let failure as ChainReader.Failure {
                if failure.isRevert || failure.lacksState || failure.isRateLimit { throw failure }
            }
        }
        return try await call()
    }
}
