// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats
import VectorKit

@testable import Chains
@testable import Wallets

@Suite("keys and addresses of wallets")
struct KeyTests {
    @Test("the first address on each chain is the one that other libraries give")
    func chains() throws {
        for sample in try Vector("chains.json", isOwn: true).cases.list {
            let wallet = try Wallet.of(sample.mnemonic.string)
            for row in sample.addresses.list {
                let chain = try #require(Network(named: row.chain.string))
                let key = try wallet.key(at: chain.defaultPath, on: chain.family.curve)
                #expect("\(key.path)" == row.path.string)
                #expect(try key.publicKey() == row.public_key.hex)
                #expect(try chain.address(of: key).description == row.address.string)
            }
        }
    }

    @Test(
        "a malformed path is refused",
        arguments: [
            "", "44'/0'", "m/", "m//0", "M/0", "m/-1", "m/+1", "m/1''", "m/'", "m/2147483648", "m/0 ", "m/0x1", "m/١",
            "m/99999999999",
        ])
    func malformed(path: String) {
        #expect(refusal { try DerivationPath(path) }?.reason == .badPath)
    }

    @Test("a path has up to ten steps, and on Ed25519 only hardened ones")
    func limits() throws {
        #expect(
            try DerivationPath("m/0h/2147483647'/2/3/4/5/6/7/8/9").description == "m/0'/2147483647'/2/3/4/5/6/7/8/9")
        #expect(refusal { try DerivationPath("m/0/1/2/3/4/5/6/7/8/9/10") }?.reason == .pathTooDeep)
        #expect(
            refusal { try Wallet.of().key(at: DerivationPath("m/44'/501'/0"), on: .ed25519) }?.reason
                == .pathNotHardened)
    }

    @Test("a count raises the last step, on Ed25519 the account, and never into the hardened range")
    func count() throws {
        #expect(try "\(Network.ethereum.defaultPath.following(3, on: .secp256k1)[2])" == "m/44'/60'/0'/0/2")
        #expect(try "\(Network.solana.defaultPath.following(3, on: .ed25519)[2])" == "m/44'/501'/2'/0'")
        for path in ["m", "m/2147483647", "m/2147483647'"] {
            #expect(refusal { try DerivationPath(path).following(2, on: .secp256k1) }?.reason == .outOfRange)
        }
    }

    @Test("a wallet holds at most eight keys, and gives all memory back")
    func memory() throws {
        let (arena, seed) = (try SecretArena([.init(bytes: 64, slots: 16)]), [UInt8](repeating: 7, count: 64))
        var wallet: Wallet? = try Wallet(seed: seed.span, memory: .arena(arena))
        for path in try Network.ethereum.defaultPath.following(50, on: .secp256k1) {
            _ = try wallet?.key(at: path, on: .secp256k1)
        }
        #expect(arena.slotsLent == 8)
        wallet = nil
        #expect(arena.slotsLent == 0)
    }

    @Test(
        "no chain signs with the key of another coin type, or a digest unless its row says so", arguments: Network.all
    )
    func separation(chain: Network) {
        let digest = "\"\(String(repeating: "ab", count: 32))\""
        let isRefused = !chain.signs.contains(.digest)
        #expect(refusal { try read(.digest, digest, on: chain) }?.reason == (isRefused ? .notSupported : nil))
        for kind in chain.signs {
            let others = Network.all.filter { $0.coinType != chain.coinType }.map { "\($0.defaultPath)" }
            for path in others + ["m", "m/44'/\(chain.coinType)/0"] {
                #expect(refusal { try read(kind, digest, on: chain, at: path) }?.reason == .wrongCoinType)
            }
        }
    }

    @Test("a family's signer gets no key of another coin type", arguments: Network.all)
    func keychain(network: Network) throws {
        let keys = Keychain(try Wallet.of(), for: network)
        #expect(try keys.key(at: network.defaultPath).path == network.defaultPath)
        for other in Network.all where other.coinType != network.coinType {
            #expect(refusal { try keys.key(at: other.defaultPath) }?.reason == .wrongCoinType)
        }
    }
}

@Suite("sealed wallets")
struct WalletSealTests {
    /// Made with Python's `cryptography`, from the description of the format.
    private static let text =
        "rw1_EBESExQVFhcYGRobHB0eHytmpFDCw_Esn_JtI1x_IDOcv9-2rlMOk2lfSba31sTo2OHbhltXtXzsi8764NJ9sfBTL6o"
    private static let facts = WalletSeal.Facts(language: .spanish, createdAt: 1_700_000_000_000, label: "hot")

    private func seal(key: UInt8 = 1, _ namespace: String = "treasury") throws -> WalletSeal {
        let seed = [UInt8](repeating: key, count: 32)
        return WalletSeal(try QuorumKeyPair(seed: seed.span), namespaceName: namespace)
    }

    @Test("the format has the documented bytes")
    func bytes() throws {
        let entropy = Array(UInt8(0)..<16)
        let sealed = try seal().seal(entropy.span, Self.facts, salt: Array(16..<32), memory: .guarded)
        #expect(sealed == Self.text)
        let opened = try seal().open(Self.text, memory: .guarded) { bytes, facts in
            (bytes.indices.map { bytes[$0] }, facts)
        }
        #expect(opened == (entropy, Self.facts))
    }

    @Test("a wallet that was changed or cut, or is from another key or namespace, is refused")
    func refused() throws {
        let (own, text) = (try seal(), Self.text)
        var cases = [(try seal(key: 2), text), (try seal("Treasury"), text), (own, text + "="), (own, text + "A")]
        for place in text.indices {
            let (before, after) = (String(text[..<place]), text[place...].dropFirst())
            cases += [(own, before), (own, before + (text[place] == "A" ? "B" : "A") + after)]
        }
        for (seal, text) in cases {
            #expect(refusal { try seal.open(text, memory: .guarded) { $1 } }?.reason == .badWallet)
        }
    }
}
