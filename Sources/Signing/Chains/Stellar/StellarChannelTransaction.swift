// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import Wallets

/// A transaction whose operations all act for one account, while a channel account gives the sequence and the fee.
///
/// Both must sign, and only the open wallet tells whose key this is. Until then it is shown as the actor's, which tells
/// all that it does. For the channel's key, the operations are another account's, and so unread.
struct StellarChannelTransaction: Signable {
    let forActor: any Signable
    let forChannel: any Signable
    let channel: Address
    let path: DerivationPath

    var intent: Intent { forActor.intent }
    var payload: [UInt8] { forActor.payload }
    var fixedBytes: [UInt8]? { forActor.fixedBytes }

    func intent(signedBy address: Address) -> Intent { reading(for: address).intent(signedBy: address) }

    func key(in keys: Keychain) throws -> ExtendedKey { try reading(for: keys).key(in: keys) }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        try reading(for: keys).sign(with: keys, entropy: entropy)
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        forActor.isAnswered(by: answer) || forChannel.isAnswered(by: answer)
    }

    private func reading(for keys: Keychain) throws -> any Signable {
        reading(for: try address(of: keys.key(at: path)))
    }

    private func reading(for address: Address) -> any Signable { address == channel ? forChannel : forActor }
}
