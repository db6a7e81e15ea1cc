// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FuzzKit
import Intent

@testable import Chains

/// Typed data gives two hashes, and a bounded number of details. A known type has all its fields.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    if let data = try? TypedData(JSONNode(parsing: bytes)) {
        precondition(data.encoded.count == 66 && data.message.fields.flatMap(\.details).count <= 4097)
        let meaning = try? TypedMeaning(data)
        precondition(meaning != nil)
        if let calls = meaning?.batch?.calls {
            precondition((1...SafeBatch.mostCalls).contains(calls.count) && !calls.contains { $0.isEmpty })
        }
    }
    return 0
}
