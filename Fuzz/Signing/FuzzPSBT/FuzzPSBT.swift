// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FuzzKit
import Intent
import Networks
import Primitives
import SecretMemory
import TextFormats
import Wallets

@testable import Chains

/// A PSBT has only one encoding. One that is accepted can be shown, and is signed or refused.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = unsafe Array(FuzzInput(start, count).rest)
    guard let psbt = try? PSBT(bytes), let bitcoin = Network(named: "bitcoin") else { return 0 }
    precondition(psbt.encoded == bytes)
    guard let node = try? JSONNode(parsing: JSONValue.hex(bytes).compact()) else { return 0 }
    var request = SigningRequest(.transaction, node, on: bitcoin, path: nil)
    request.foreignInputs = .unmarked
    guard let signable = try? request.read() else { return 0 }
    precondition(Screen.rows(of: signable.intent).count > psbt.inputs.count + psbt.outputs.count)
    do {
        // The first inputs belong to this wallet.
        let seed = [UInt8](repeating: 0, count: 64)
        let keys = Keychain(try Wallet(seed: seed.span, memory: .guarded), for: bitcoin)
        let signed = try signable.sign(with: keys, entropy: EntropySource())
        precondition(signable.isAnswered(by: signed))
    } catch {
        precondition([.foreignKey, .wrongCoinType, .alreadySigned].contains((error as? RequestError)?.reason))
    }
    return 0
}
