// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
import Primitives
import Protocol
import Quorum
package import SecretMemory

/// The keys of one BIP39 seed, or one imported key. It holds the two master keys and the few that were used last, but
/// not the seed.
package final class Wallet: Sendable {
    private struct Place: Hashable {
        let path: DerivationPath
        let curve: Curve
    }

    enum Keys {
        case tree(secp256k1: ExtendedKey, ed25519: ExtendedKey)
        /// It stands in for the key at its network's first path, and for no other.
        case single(ExtendedKey)
    }

    package let names: WalletNames
    let keys: Keys
    private let recent = RecentlyUsed<Place, ExtendedKey>(limit: 6)
    private let memory: SecretSupply

    package init(seed: borrowing Span<UInt8>, memory: SecretSupply) throws {
        let master = try ExtendedKey(seed: seed, curve: .secp256k1, memory: memory)
        keys = .tree(secp256k1: master, ed25519: try ExtendedKey(seed: seed, curve: .ed25519, memory: memory))
        names = WalletNames(masterKey: try master.publicKey())
        self.memory = memory
    }

    /// The wallet of a single key.
    ///
    /// - Throws: ``RequestError`` if the bytes are not a key on the network's curve.
    package init(key: borrowing Span<UInt8>, on network: Network, memory: SecretSupply) throws {
        let refusal = RequestError(
            .badPhrase, "sealed_key", "is not a valid \(network.family.curve.rawValue) private key")
        guard key.count == ImportedKey.byteCount else { throw refusal }
        let single = try ExtendedKey(
            material: key, at: network.defaultPath, on: network.family.curve, point: nil, memory: memory)
        guard let publicKey = try? single.publicKey() else { throw refusal }
        keys = .single(single)
        names = WalletNames(publicKey: publicKey, on: network)
        self.memory = memory
    }

    /// A wallet that was open before.
    init(
        names: WalletNames, masters: (secp256k1: ExtendedKey, ed25519: ExtendedKey), lastUsed: ExtendedKey?,
        memory: SecretSupply
    ) {
        self.names = names
        keys = .tree(secp256k1: masters.secp256k1, ed25519: masters.ed25519)
        self.memory = memory
        if let lastUsed { recent.keep(lastUsed, for: Place(path: lastUsed.path, curve: lastUsed.curve)) }
    }

    /// nil if only master keys have been used.
    var lastUsed: ExtendedKey? { recent.newest }

    /// The key at a path.
    package func key(at path: DerivationPath, on curve: Curve) throws -> ExtendedKey {
        switch keys {
        case .tree(let secp256k1, let ed25519):
            return try key(at: path, below: curve == .ed25519 ? ed25519 : secp256k1)
        case .single(let key):
            guard key.path == path, key.curve == curve else {
                throw RequestError(
                    .notSupported, "wallet", "is an imported key, so it can't be used with a different chain or path")
            }
            return key
        }
    }

    private func key(at path: DerivationPath, below master: ExtendedKey) throws -> ExtendedKey {
        let place = Place(path: path, curve: master.curve)
        if let key = recent[place] { return key }
        guard let parent = path.parent else { return master }
        let key = try ExtendedKey(at: path, below: key(at: parent, below: master), memory: memory)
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

    /// The names of an imported key. The same key is another wallet on another network.
    ///
    /// - Parameter publicKey: 33 bytes on secp256k1, 32 on Ed25519.
    package init(publicKey: [UInt8], on network: Network) {
        var message = BorshWriter()
        message.fixed(Array("renclave/key-id/v1\0".utf8))
        message.string(network.name)
        message.fixed(publicKey)
        identifier = SHA256.digest(message.bytes)
        fingerprint = Array(ChainHash.hash160(publicKey).prefix(4))
    }
}
