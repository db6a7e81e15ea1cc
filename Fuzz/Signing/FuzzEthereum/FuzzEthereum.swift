// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FuzzKit

@testable import Chains

/// RLP has only one encoding, apart from an empty signature. A transaction in JSON is the same as its bytes.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    if let read = try? EthereumTransaction(bytes: bytes) {
        precondition(read.encoded() == bytes || read.encoded(signature: Array(repeating: 0, count: 65)) == bytes)
    }
    if let read = try? EthereumTransaction(JSONNode(parsing: bytes)) {
        precondition((try? EthereumTransaction(bytes: read.encoded()))?.encoded() == read.encoded())
    }
    return 0
}
