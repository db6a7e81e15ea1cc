// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
@testable import Chains
import FuzzKit
import Intent
import RuleAnalysis

/// The input is a signature, a line feed, and the data after the selector. What is decoded encodes to the same bytes.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let parts = unsafe Array(FuzzInput(start, count).rest).split(
        separator: 0x0A, maxSplits: 1, omittingEmptySubsequences: false)
    guard let signature = try? MethodSignature(String(decoding: parts[0], as: UTF8.self)) else { return 0 }
    precondition(
        (try? MethodSignature(signature.canonical))?.selector == signature.selector
            || signature.canonical.utf8.count > MethodSignature.mostBytes)
    let data = parts.count == 2 ? Array(parts[1]) : []
    guard let (arguments, rest) = signature.decode(signature.selector + data, address: EVMFamily().address(inWord:))
    else { return 0 }
    precondition(ABIType.tuple(signature.parameters).encode(.tuple(arguments)) + rest == data)
    return 0
}
