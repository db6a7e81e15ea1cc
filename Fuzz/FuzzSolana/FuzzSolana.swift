// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import Wallets

/// Each instruction of a message is shown, and nothing can be added to a message.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let message = try? SolanaMessage(bytes) else { return 0 }
    precondition(message.bytes == bytes && message.words.count > message.instructions.count)
    precondition((try? SolanaMessage(bytes + [0])) == nil)
    return 0
}
