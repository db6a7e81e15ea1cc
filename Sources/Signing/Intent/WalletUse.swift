// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
package import TextFormats

/// A signature or an export with one wallet: what rules decide on, and what members see.
package struct WalletUse: Sendable {
    /// What is done with the wallet.
    package enum Act: Sendable {
        case sign(Intent)
        /// Gives the phrase to the holder of a public key.
        case export(recipient: [UInt8], fingerprint: [UInt8])
    }

    /// nil for a wallet that is not derived from the quorum key.
    package let origin: WalletOrigin?
    /// nil for the export of a derived phrase, which is the same for every passphrase.
    package let walletID: [UInt8]?
    package private(set) var act: Act
    /// Whether the wallet is a single key, of which copies may be left elsewhere.
    package var isImported = false
    /// Whether a passphrase makes a derived wallet another one than its origin alone gives.
    package var hasPassphrase = false
    /// The address of the key that signs. Only the enclave knows it, with the open wallet.
    package var keyAddress: Address?
    /// Set if the request names the wallet that it pays, and the enclave has confirmed that.
    package var ownRecipient: OwnRecipient?
    /// The caller's own words, for screens and the audit log. No rule reads them.
    package var note: String?
    /// The caller's name for the payment. Like the note, no rule reads it.
    package var paymentID: String?
    /// The caller's name for its list, which only the inbox uses.
    package var list: String?
    /// Set if an approval may leave the order open, and the fee up to a limit.
    package var flexible: (identifier: String, maxFee: Amount)?
    /// When the rules are asked. Without it, no rule with `max_lifetime` matches.
    package var judgedAt: Moment?

    package init(origin: WalletOrigin?, walletID: [UInt8]?, _ act: Act) {
        self.origin = origin
        self.walletID = walletID
        self.act = act
    }

    /// nil for an export.
    package var intent: Intent? {
        if case .sign(let intent) = act { intent } else { nil }
    }

    /// The path of the key that signs; nil if there is no such path.
    package var path: String? { isImported ? nil : intent?.path }

    /// The account that a transaction spends from, if that is known to be another than the key's own.
    package var controlledAccount: Address? {
        guard let keyAddress, let intent, intent.kind == .transaction, intent.network.family.hasControlledAccounts
        else { return nil }
        return intent.payer == keyAddress ? nil : intent.payer
    }

    /// The same use with more knowledge of its intent.
    package func with(_ intent: Intent) -> WalletUse {
        var use = self
        use.act = .sign(intent)
        return use
    }
}

/// What a derived wallet is made from, besides the quorum key.
package struct WalletOrigin: Hashable, Sendable {
    package let type: String
    package let data: String
    /// Bits of entropy.
    package let strength: UInt16

    package init(type: String, data: String, strength: UInt16) {
        self.type = type
        self.data = data
        self.strength = strength
    }

    /// Compares bytes: texts that Swift finds equal can give different wallets.
    package static func == (one: Self, other: Self) -> Bool {
        one.type.utf8.elementsEqual(other.type.utf8) && one.data.utf8.elementsEqual(other.data.utf8)
            && one.strength == other.strength
    }
}
