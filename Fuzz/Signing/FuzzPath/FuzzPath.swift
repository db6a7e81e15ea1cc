// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Networks

@testable import Wallets

/// A path is the same after it was written and read again, and so are those that follow it.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let path = try? DerivationPath(String(decoding: bytes, as: UTF8.self)) else { return 0 }
    for each in [path] + Curve.allCases.flatMap({ (try? path.following(3, on: $0)) ?? [] }) {
        precondition((try? DerivationPath("\(each)")) == each && each.steps.count <= 10)
    }
    return 0
}
