// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol
package import SecretMemory

/// The keys of one BIP39 seed. It holds the two master keys and the few that were used last, but not the seed.
package final class Wallet: Sendable {
    private struct Place: Hashable {
        let path: DerivationPath
        let curve: Curve
    }

    package let names: WalletNames
    private let masters: (secp256k1: ExtendedKey, ed25519: ExtendedKey)
    private let recent = RecentlyUsed<Place, ExtendedKey>(limit: 6)
    private let memory: SecretSupply

    package init(seed: borrowing Span<UInt8>, memory: SecretSupply) throws {
        let master = try ExtendedKey(seed: seed, curve: .secp256k1, memory: memory)
        masters = (master, try ExtendedKey(seed: seed, curve: .ed25519, memory: memory))
        names = WalletNames(masterKey: try master.publicKey())
        self.memory = memory
    }

    /// The key at a path.
    package func key(at path: DerivationPath, on curve: Curve) throws -> ExtendedKey {
        let place = Place(path: path, curve: curve)
        if let key = recent[place] { return key }
        guard let parent = path.parent else { return curve == .ed25519 ? masters.ed25519 : masters.secp256k1 }
        let key = try ExtendedKey(at: path, below: key(at: parent, on: curve), memory: memory)
        recent.keep(key, for: place)
        return key
    }

    /// What a wallet app needs to watch an account: its extended public key, and for Bitcoin the descriptors of its
    /// receiving and change addresses.
    package func account(at path: DerivationPath, on chain: Chain) throws -> (xpub: String, descriptors: [String]) {
        guard chain.curve == .secp256k1 else {
            throw WalletRefusal(
                .notSupported, "chain", "names a chain on Ed25519, which has no extended public keys",
                hint: "get its addresses from POST /derive-address with \"count\"")
        }
        let own = try key(at: path, on: .secp256k1)
        var body = [UInt8(path.steps.count)]
        body += try path.parent.map { try key(at: $0, on: .secp256k1).fingerprint() } ?? [0, 0, 0, 0]
        body += (path.steps.last ?? 0).byteSwapped.littleEndianBytes + own.chainCode + (try own.publicKey())
        let xpub = ExtendedPublicKey(body: body, chain: chain, path: path)
        return (xpub.text, xpub.descriptors(fingerprint: names.fingerprint))
    }
}

/// The two names of a wallet.
package struct WalletNames: Equatable, Sendable {
    /// 32 bytes, by which rules and approvals name the wallet.
    package let identifier: [UInt8]
    /// BIP32's four bytes, for people and wallet apps. They can be forged.
    package let fingerprint: [UInt8]

    /// - Parameter masterKey: the public key on secp256k1, 33 bytes.
    package init(masterKey: [UInt8]) {
        identifier = SHA256.digest(Array("renclave/wallet-id/v1\0".utf8) + masterKey)
        fingerprint = Array(ChainHash.hash160(masterKey).prefix(4))
    }
}
