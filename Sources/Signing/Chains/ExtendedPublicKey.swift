// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
import Protocol
import TextFormats
package import Wallets

/// The key of a watch-only wallet (BIP32).
package struct ExtendedPublicKey {
    /// Everything between the version and the checksum.
    private let body: [UInt8]
    private let network: Network
    private let path: DerivationPath

    /// The key of an account of a wallet.
    package init(of wallet: Wallet, at path: DerivationPath, on network: Network) throws {
        guard network.family.curve == .secp256k1 else {
            throw RequestError(
                .notSupported, "chain", "specifies an Ed25519 chain, which doesn't have extended public keys",
                hint: "get its addresses from POST /derive-address with \"count\"")
        }
        let own = try wallet.key(at: path, on: .secp256k1)
        let parent = try path.parent.map { try wallet.key(at: $0, on: .secp256k1).fingerprint() } ?? [0, 0, 0, 0]
        let step = (path.steps.last ?? 0).byteSwapped.littleEndianBytes
        body = [UInt8(path.steps.count)] + parent + step + own.chainCode + (try own.publicKey())
        self.network = network
        self.path = path
    }

    /// Reads the key of an account.
    package init?(_ text: String, at path: DerivationPath, on network: Network) {
        body = Array((Base58.usual.decode(text) ?? []).dropFirst(4).dropLast(4))
        self.network = network
        self.path = path
        guard self.text == text else { return nil }
    }

    package var publicKey: [UInt8] { body.suffix(33) }

    /// Its version tells wallet apps the network and the kind of addresses (SLIP-132).
    package var text: String {
        guard case .bitcoin(let format) = network.family else { return text(version: Network.xpub) }
        let special = path.purpose.flatMap { format.accountVersions[$0] }
        return text(version: special ?? format.accountVersion)
    }

    private func text(version: UInt32) -> String { Base58.usual.checked(version.byteSwapped.littleEndianBytes + body) }

    /// For an account whose PSBTs the enclave signs: the descriptors of the receiving and the change addresses
    /// (BIP380).
    package func descriptors(fingerprint: [UInt8]) -> [String] {
        guard case .bitcoin(let format) = network.family, path.steps.count == 3
        else { return [] }
        let origin = Hex.encode(fingerprint) + path.description.dropFirst().map { $0 == "'" ? "h" : $0 }
        let key = "[\(origin)]\(text(version: format.accountVersion))"
        return [0, 1].map { branch in Base32.descriptor(format.scriptKind(at: path).descriptor("\(key)/\(branch)/*")) }
    }
}
