// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import Quorum
import SecretMemory
import Testing
import TextFormats

@testable import Wallets

@Suite("imported keys")
struct ImportedKeyTests {
    /// Both were made with Python's `cryptography` and `eth-keys`, from the description of the format.
    private static let text =
        "rk1_tron_EBESExQVFhcYGRobHB0eHx6M1uaEQWG0eZFmiIm_mM478ClbbQ6fRS0hPdfH"
        + "bsmICf95FAjrHOfe_p1tfLCCkq5LWEkVJauxfBUEVt0s8w"
    private static let identifier = "fb364a10d3f7c18f8ebe8c497c461f817342b4381490cc54854b038eceeb1cd8"
    private static let secret = Array(UInt8(1)...32)

    private func seal(key: UInt8 = 1, _ namespace: String = "treasury") throws -> WalletSeal {
        let seed = [UInt8](repeating: key, count: 32)
        return WalletSeal(try QuorumKeyPair(seed: seed.span), namespaceName: namespace)
    }

    private func key(in text: String) throws -> ImportedKey? {
        let bytes = Array(text.utf8)
        return try KeyText.read(bytes.span, memory: .guarded)
    }

    private func wallet(_ secret: [UInt8], on chain: String) throws -> Wallet {
        try Wallet(key: secret.span, on: #require(Network(named: chain)), memory: .guarded)
    }

    @Test("the sealed form and the id have the documented bytes")
    func bytes() throws {
        let key = try #require(try key(in: #"{"chain": "tron", "private_key": "\#(Hex.encode(Self.secret))"}"#))
        let text = try seal().seal(
            key, createdAt: 1_700_000_000_000, label: "hot", salt: Array(16..<32), memory: .guarded)
        #expect(text == Self.text)
        let opened = try seal().openKey(Self.text, memory: .guarded)
        #expect(opened.network.name == "tron")
        #expect(opened.secret.withBytes { bytes in bytes.indices.map { bytes[$0] } } == Self.secret)
        #expect(try Hex.encode(wallet(Self.secret, on: "tron").names.identifier) == Self.identifier)
    }

    @Test("a key that was changed or cut, names another chain, or is from another quorum, is refused")
    func refused() throws {
        let (own, text) = (try seal(), Self.text)
        let digits = text.dropFirst("rk1_tron_".count)
        var cases = [(try seal(key: 2), text), (try seal("Treasury"), text), (own, "rk1_ethereum_" + digits)]
        for place in text.indices {
            let (before, after) = (String(text[..<place]), text[place...].dropFirst())
            cases += [(own, before), (own, before + (text[place] == "A" ? "B" : "A") + after)]
        }
        for (seal, text) in cases {
            #expect(refusal { try seal.openKey(text, memory: .guarded) }?.reason == .badWallet)
        }
        #expect(refusal { try own.open("rw1_" + digits, memory: .guarded) { $1 } }?.reason == .badWallet)
    }

    @Test("no other network gets the key, and no other path", arguments: Network.importable)
    func oneKey(network: Network) throws {
        let wallet = try wallet(Self.secret, on: network.name)
        #expect(try Keychain(wallet, for: network).key(at: network.defaultPath).publicKey().count >= 32)
        let next = try network.defaultPath.following(2, on: network.family.curve)[1]
        #expect(refusal { try Keychain(wallet, for: network).key(at: next) }?.reason == .notSupported)
        for other in Network.all where other != network {
            #expect(refusal { try Keychain(wallet, for: other).key(at: other.defaultPath) }?.reason == .notSupported)
        }
    }

    @Test(
        "zero and the order of the curve are not keys",
        arguments: [
            String(repeating: "0", count: 64), "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141",
        ])
    func outOfRange(digits: String) throws {
        let secret = try #require(Hex.decode(digits))
        #expect(refusal { try wallet(secret, on: "ethereum") }?.reason == .badPhrase)
    }

    @Test(
        "a text without a whole key and a chain that can be imported is not read",
        arguments: [
            #"{"private_key":"KEY"}"#, #"{"chain":"tron"}"#, #"{"private_key":"KEY","chain":"bitcoin"}"#,
            #"{"private_key":"KEY00","chain":"tron"}"#, #"{"private_key":"01","chain":"tron"}"#, "KEY",
        ])
    func unread(text: String) throws {
        #expect(try key(in: text.replacing("KEY", with: Hex.encode(Self.secret))) == nil)
    }
}
