// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Primitives
import Protocol
import SecretMemory

@testable import Wallets

/// A PSBT has only one encoding. One that is accepted can be shown, and is signed or refused.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let psbt = try? PSBT(bytes) else { return 0 }
    precondition(psbt.encoded == bytes)
    guard let spending = try? BitcoinSpending(psbt, on: .bitcoin) else { return 0 }
    precondition(spending.words.count > psbt.inputs.count + psbt.outputs.count)
    do {
        // The first inputs belong to this wallet.
        let seed = [UInt8](repeating: 0, count: 64)
        _ = try spending.sign(with: Wallet(seed: seed.span, memory: .guarded), entropy: EntropySource())
    } catch {
        precondition((error as? WalletRefusal)?.reason == .foreignKey)
    }
    return 0
}
