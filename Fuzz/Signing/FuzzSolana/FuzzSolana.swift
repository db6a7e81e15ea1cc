// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Intent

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
    // The index of the rules relies on this: a rule that leaves staking unread sees no fewer payments.
    let unread = SolanaEffects(transaction.message, readsStaking: false)
    precondition(unread.actions.count(where: isPayment) >= effects.actions.count(where: isPayment))
    return 0
}

private func isPayment(_ action: Action) -> Bool {
    if case .pay = action { true } else { false }
}
