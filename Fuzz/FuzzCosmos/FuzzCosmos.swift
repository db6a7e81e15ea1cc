// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of Cosmos.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    checkTransaction(unsafe Array(FuzzInput(start, count).rest), on: "cosmos", isInBase64: true)
    return 0
}
