// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit

@testable import Chains

/// A transaction has only one encoding, and nothing can be added to it. Every instruction is shown.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let transaction = try? SolanaTransaction(bytes: bytes) else { return 0 }
    precondition(transaction.message.bytes == bytes || transaction.encoded == bytes)
    precondition((try? SolanaTransaction(bytes: bytes + [0]))?.message.bytes != transaction.message.bytes)
    let effects = SolanaEffects(transaction.message)
    precondition(effects.actions.count + effects.details.count >= transaction.message.instructions.count)
    return 0
}
