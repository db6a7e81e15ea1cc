// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of Sui.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    checkTransaction(unsafe Array(FuzzInput(start, count).rest), on: "sui", isInBase64: true)
    return 0
}
