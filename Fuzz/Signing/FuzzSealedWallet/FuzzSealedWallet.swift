// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Quorum
import SecretMemory

@testable import Wallets

/// Any text is refused or opened. Content that can be read is the same after sealing and opening.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    let seed = [UInt8](repeating: 1, count: 32)
    guard let key = try? QuorumKeyPair(seed: seed.span) else { preconditionFailure("no locked memory") }
    let seal = WalletSeal(key, namespaceName: "treasury")
    let label = try? seal.open(String(decoding: bytes, as: UTF8.self), memory: .guarded) { $1.label }
    precondition(label == nil || label == "hot", "a changed wallet was opened")
    guard let (length, facts) = WalletSeal.read(bytes.span) else { return 0 }
    let text = try? seal.seal(bytes.span.extracting(4..<4 + length), facts, salt: seed.suffix(16), memory: .guarded)
    precondition((try? seal.open(text ?? "", memory: .guarded) { $1 }) == facts)
    return 0
}
