// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import Protocol
import SecretMemory
import TextFormats
import Wallets

extension SelfTest {
    /// Each address needs a derivation, a curve and the hash functions of its chain.
    static var walletAnswers: [KnownAnswer] {
        let addresses: [(String, String)] = [
            ("bitcoin", "bc1qcr8te4kr609gcawutmrza0j4xv80jy8z306fyu"),
            ("ethereum", "0x9858EfFD232B4033E47d90003D41EC34EcaEda94"),
            ("sui", "0x5e93a736d04fbb25737aa40bee40171ef79f65fae833749e3c089fe7cc2161f1"),
        ]
        let (secret, digest) = ([UInt8](repeating: 1, count: 32), [UInt8](repeating: 2, count: 32))
        return addresses.map { chain, address in
            KnownAnswer("an address of \(chain)", address) { means in
                let seed = Hex.decode(seedOfZeros) ?? []
                let wallet = try Wallet(seed: seed.span, memory: .arena(means.arena))
                guard let network = Network(named: chain) else { return "" }
                return try network.address(of: wallet.key(at: network.defaultPath, on: network.family.curve))
                    .description
            }
        } + [
            KnownAnswer("signatures on secp256k1", knownSignature) { _ in
                let signature = try Secp256k1.sign(digest: digest, scalar: secret.span)
                let point = try Secp256k1.publicPoint(of: secret.span)
                return Secp256k1.verify(signature.dropLast(), digest: digest, point: point) ? Hex.encode(signature) : ""
            },
            KnownAnswer("signatures on Ed25519", "true") { _ in
                let signature = try Ed25519.sign(digest, secret: secret.span)
                return "\(Ed25519.verify(signature, of: digest, publicKey: try Ed25519.publicKey(of: secret.span)))"
            },
        ]
    }

    /// As eth-keys computes it. A signature with a weak nonce would still be valid.
    private static let knownSignature =
        "97ef30233ead25d10f7bb2bf9eaf571a16f2deb33a75f20819284f0cb8ff3cc1"
        + "4870ca05940199c113b4dc77866f001702691cde269f6835581e7aea1ead266000"

    /// The seed of BIP39's all-zero phrase, without a passphrase.
    private static let seedOfZeros =
        "5eb00bbddcf069084889a8ab9155568165f5c453ccb85e70811aaed6f6da5fc1"
        + "9a5ac40b389cd370d086206dec8aa6c43daea6690f20ad3d8d48b2d2ce9e38e4"
}
