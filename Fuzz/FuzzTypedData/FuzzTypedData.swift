// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import Wallets

/// Typed data gives two hashes, and a bounded number of lines.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    if let data = try? TypedData(JSONNode(parsing: bytes)) {
        precondition(data.encoded.count == 66 && data.words.count <= 4097)
    }
    return 0
}
