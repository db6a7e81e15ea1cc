// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzAccountKit
import FuzzKit

/// Reads a transaction of XRP.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    checkTransaction(bytes, on: "xrp", isInBase64: false)
    checkJSONForm(bytes, on: "xrp")
    return 0
}
