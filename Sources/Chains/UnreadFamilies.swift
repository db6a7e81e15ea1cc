// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats
import Wallets

// Families of which the enclave knows only the addresses. One that learns to read transactions gets a folder.

struct TronFamily: UnreadFamily {
    func text(of key: ExtendedKey) throws -> String {
        Base58.usual.checked([0x41] + (try EthereumAddress(of: key).bytes))
    }
}

struct CosmosFamily: UnreadFamily {
    let prefix: String

    func text(of key: ExtendedKey) throws -> String { Base32.bech32(prefix, ChainHash.hash160(try key.publicKey())) }
}

struct XRPFamily: UnreadFamily {
    func text(of key: ExtendedKey) throws -> String {
        Base58.ripple.checked([0] + ChainHash.hash160(try key.publicKey()))
    }
}

struct StellarFamily: UnreadFamily {
    func text(of key: ExtendedKey) throws -> String { Base32.stellar(try key.publicKey()) }
}

struct AptosFamily: UnreadFamily {
    /// The zero stands for Ed25519.
    func text(of key: ExtendedKey) throws -> String { "0x" + Hex.encode(ChainHash.sha3(try key.publicKey() + [0])) }
}

struct SuiFamily: UnreadFamily {
    /// The zero stands for Ed25519.
    func text(of key: ExtendedKey) throws -> String {
        "0x" + Hex.encode(ChainHash.blake2b([0] + (try key.publicKey())))
    }
}
