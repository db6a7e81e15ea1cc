// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import Networks
import Primitives
package import Protocol
import Quorum
package import SecretMemory
import SeedWords
package import Session
import TextFormats
package import Wallets

/// The fields of a request that name a wallet.
package struct WalletSource: Sendable {
    package var sealed: String?
    package var seedType: String?
    package var seedData: String?
    package var strength: SeedStrength?
    package var passphrase: RedactedText?
    /// The `wallet_id` that all this must give.
    package var expected: [UInt8]?
    /// Set if the wallet was looked up by its name. Requests leave the name out, so they stay with this wallet when
    /// later rules give the name to another.
    package internal(set) var name: WalletName?

    package init(
        sealed: String? = nil, seedType: String? = nil, seedData: String? = nil, strength: SeedStrength? = nil,
        passphrase: RedactedText? = nil, expected: [UInt8]? = nil
    ) {
        self.sealed = sealed
        self.seedType = seedType
        self.seedData = seedData
        self.strength = strength
        self.passphrase = passphrase
        self.expected = expected
    }

    /// The one chain of an imported key; nil for a wallet with a phrase.
    package var networkOfKey: Network? { sealed.flatMap { WalletSeal.network(ofKey: $0) } }

    /// Whether it is one imported key, which has no paths and no passphrase.
    package var isImportedKey: Bool { networkOfKey != nil }

    /// nil for a sealed wallet.
    package var origin: WalletOrigin? {
        seedType.map { WalletOrigin(type: $0, data: seedData ?? "", strength: (strength ?? .bits256).rawValue) }
    }

    /// Whether it has keys for this chain.
    package func hasKeys(for network: Network) -> Bool { !isImportedKey || networkOfKey == network }

    /// Adds a BIP39 passphrase, unless the wallet cannot have one.
    package mutating func add(passphrase: RedactedText?) throws(CommandFailure) {
        guard let passphrase else { return }
        guard !isImportedKey else {
            throw .misuse("An imported key can't have a passphrase.", hint: "Omit the passphrase.")
        }
        guard name == nil else {
            throw .misuse(
                "A named wallet can't have a passphrase.",
                hint: "Omit the passphrase, or specify the wallet's file instead of its name.")
        }
        self.passphrase = passphrase
    }

    package func write(to object: inout JSONObject) {
        let keys = WalletCalls.source
        object.write(keys.wallet, sealed)
        object.write(keys.seedType, seedType)
        object.write(keys.seedData, seedData)
        object.write(keys.strength, strength)
        object.write(keys.passphrase, passphrase)
        object.write(keys.expected, expected)
    }
}

extension JSONBody {
    /// Whether a request has a field that names a wallet. In a batch, the default then does not apply to it.
    package var hasSourceField: Bool { WalletCalls.sourceFields.all.contains(where: has) }
}

extension WalletNames {
    /// The names of the wallet of a phrase, whose words have spaces between them.
    package init(phrase: borrowing SecretBytes, passphrase: [UInt8], arena: SecretArena) throws {
        var scratch = try SecretBuffer(count: SeedStretching.scratchBytes)
        let seed = try SeedStretching.seed(
            phrase: phrase, passphrase: SecretBytes(locking: passphrase.span), scratch: &scratch, arena: arena)
        self = try seed.withBytes { try Wallet(seed: $0, memory: .arena(arena)).names }
    }
}
