// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks
import Primitives
import Protocol
package import SecretMemory

/// The keys of one BIP39 seed. It holds the two master keys and the few that were used last, but not the seed.
package final class Wallet: Sendable {
    private struct Place: Hashable {
        let path: DerivationPath
        let curve: Curve
    }

    package let names: WalletNames
    let masters: (secp256k1: ExtendedKey, ed25519: ExtendedKey)
    private let recent = RecentlyUsed<Place, ExtendedKey>(limit: 6)
    private let memory: SecretSupply

    package init(seed: borrowing Span<UInt8>, memory: SecretSupply) throws {
        let master = try ExtendedKey(seed: seed, curve: .secp256k1, memory: memory)
        masters = (master, try ExtendedKey(seed: seed, curve: .ed25519, memory: memory))
        names = WalletNames(masterKey: try master.publicKey())
        self.memory = memory
    }

    /// A wallet that was open before.
    init(
        names: WalletNames, masters: (secp256k1: ExtendedKey, ed25519: ExtendedKey), lastUsed: ExtendedKey?,
        memory: SecretSupply
    ) {
        self.names = names
        self.masters = masters
        self.memory = memory
        if let lastUsed { recent.keep(lastUsed, for: Place(path: lastUsed.path, curve: lastUsed.curve)) }
    }

    /// nil if only master keys have been used.
    var lastUsed: ExtendedKey? { recent.newest }

    /// The key at a path.
    package func key(at path: DerivationPath, on curve: Curve) throws -> ExtendedKey {
        let place = Place(path: path, curve: curve)
        if let key = recent[place] { return key }
        guard let parent = path.parent else { return curve == .ed25519 ? masters.ed25519 : masters.secp256k1 }
        let key = try ExtendedKey(at: path, below: key(at: parent, on: curve), memory: memory)
        recent.keep(key, for: place)
        return key
    }
}

/// The keys of a wallet that sign for one network. A family's signer gets only this, so no fault of its own can make
/// it sign with a key of another coin type.
package struct Keychain {
    private let wallet: Wallet
    private let network: Network

    package init(_ wallet: Wallet, for network: Network) {
        self.wallet = wallet
        self.network = network
    }

    /// That of the master key.
    package var fingerprint: [UInt8] { wallet.names.fingerprint }

    /// The key at a path of this network.
    package func key(at path: DerivationPath) throws -> ExtendedKey {
        try network.requireOwn(path)
        return try wallet.key(at: path, on: network.family.curve)
    }
}

/// The two names of a wallet.
package struct WalletNames: Equatable, Sendable {
    /// 32 bytes, by which rules and approvals name the wallet.
    package let identifier: [UInt8]
    /// BIP32's four bytes, for people and wallet apps. They can be forged.
    package let fingerprint: [UInt8]

    init(identifier: [UInt8], fingerprint: [UInt8]) {
        self.identifier = identifier
        self.fingerprint = fingerprint
    }

    /// - Parameter masterKey: the public key on secp256k1, 33 bytes.
    package init(masterKey: [UInt8]) {
        identifier = SHA256.digest(Array("renclave/wallet-id/v1\0".utf8) + masterKey)
        fingerprint = Array(ChainHash.hash160(masterKey).prefix(4))
    }
}
