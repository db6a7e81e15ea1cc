// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import FuzzKit
import TextFormats

@testable import SandboxChain

/// Reads the input as a signed transaction, and each of its lines as a request. No request changes a final block.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let input = unsafe FuzzInput(start, count)
    _ = try? VerifiedTransaction(Array(input.rest))
    guard var chain = try? SimulatedChain(at: Moment(milliseconds: 0)) else { preconditionFailure("no chain") }
    for (place, line) in input.rest.split(separator: UInt8(ascii: "\n")).enumerated() {
        let finalized = chain.finalized
        let hash = chain.history.block(finalized)?.hash
        if let response = chain.respond(to: Array(line), at: Moment(milliseconds: 4000 * Int64(place))) {
            precondition((try? JSONValue(parsing: response.compact())) == response, "a response isn't valid JSON")
        }
        precondition(chain.finalized >= finalized, "finality went back")
        precondition(chain.history.block(finalized)?.hash == hash, "a final block has changed")
    }
    let senders = chain.history.storedBlocks(in: 0...chain.finalized).compactMap { $0.receipt?.transaction.sender }
    precondition(!senders.contains(chain.doubleSpender.address), "a deposit that a reorg should remove is final")
    return 0
}
