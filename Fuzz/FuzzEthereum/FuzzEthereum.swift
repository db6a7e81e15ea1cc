// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import Wallets

/// A transaction in RLP has only one encoding, and one in JSON shows the same as its bytes.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    if let read = try? EthereumTransaction(bytes: bytes) {
        precondition(read.encoded() == bytes && !read.words.isEmpty)
    }
    if let read = try? EthereumTransaction(JSONNode(parsing: bytes)) {
        precondition((try? EthereumTransaction(bytes: read.encoded()))?.words.map(\.text) == read.words.map(\.text))
    }
    return 0
}
