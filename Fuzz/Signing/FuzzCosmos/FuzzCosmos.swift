// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of Cosmos, as bytes and as JSON.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    checkTransaction(bytes, on: "cosmos", isInBase64: true)
    checkSignDoc(json: bytes)
    return 0
}
