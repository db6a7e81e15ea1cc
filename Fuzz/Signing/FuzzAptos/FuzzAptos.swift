// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of Aptos.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    checkTransaction(unsafe Array(FuzzInput(start, count).rest), on: "aptos", isInBase64: false)
    return 0
}
