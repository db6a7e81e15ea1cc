// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of Stellar.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    checkTransaction(unsafe Array(FuzzInput(start, count).rest), on: "stellar", isInBase64: true)
    return 0
}
