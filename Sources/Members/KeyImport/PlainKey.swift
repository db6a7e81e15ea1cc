// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import Intent
package import Networks
import Primitives
package import SecretMemory
import TextFormats
package import Wallets

/// One valid private key for one chain, in locked memory, and what its wallet must answer.
package final class PlainKey: Sendable {
    /// A scalar of secp256k1, or a seed of Ed25519.
    static let secretBytes = 32

    package let network: Network
    package let names: WalletNames
    package let address: Address
    /// The public key: 65 bytes on secp256k1, 32 on Ed25519.
    package let point: [UInt8]
    private let secret: SecretBytes

    init(_ secret: consuming SecretBytes, on network: Network) throws(KeyFault) {
        do {
            let wallet = try secret.withBytes { try Wallet(key: $0, on: network, memory: .guarded) }
            names = wallet.names
            let key = try Keychain(wallet, for: network).key(at: network.defaultPath)
            address = try network.address(of: key)
            point = try key.point()
        } catch {
            throw error is SecretMemoryError ? .noMemory : .outOfRange
        }
        self.secret = secret
        self.network = network
    }

    /// A key as a sealed wallet or an export holds it.
    package convenience init(copying secret: borrowing Span<UInt8>, on network: Network) throws(KeyFault) {
        var copy = try SecretBytes.zeros(secret.count)
        copy.withMutableBytes { $0.copy(secret, at: 0) }
        try self.init(copy, on: network)
    }

    /// Refuses Solana, for a format that only the other chains have.
    static func requireSecp256k1(_ network: Network) throws(KeyFault) {
        guard network.family.curve == .secp256k1 else { throw .notForSolana }
    }

    /// What is encrypted to the enclave.
    package func textForEnclave() throws -> SecretBytes {
        try secret.withBytes { try KeyText.write($0, on: network, memory: .guarded) }
    }

    /// The key as its chain's wallet apps and libraries take it: hexadecimal digits, or Solana's keypair in base58.
    /// It is for printing, and is not in locked memory.
    package func revealed() -> String {
        let bytes = secret.withBytes { secret in secret.indices.map { secret[$0] } }
        switch network.family.curve {
        case .secp256k1: return Hex.encode(bytes)
        case .ed25519: return Base58.usual.encode(bytes + address.bytes)
        }
    }
}

extension SecretBytes {
    /// Locked memory.
    static func zeros(_ count: Int) throws(KeyFault) -> SecretBytes {
        do {
            var bytes = try SecretBytes(guardedCount: max(count, 1))
            bytes.truncate(to: count)
            return bytes
        } catch {
            throw .noMemory
        }
    }
}
