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

/// A value in a file of vectors. One that is missing fails the test.
@dynamicMemberLookup struct Vector {
    private let value: JSONNode?

    init(_ path: String, isOwn: Bool = false) throws {
        let url = isOwn ? Vectors.ownFolder.appending(path: "wallets/\(path)") : try Vectors.url(path)
        value = try JSONNode(parsing: Array(Data(contentsOf: url)))
    }

    private init(_ value: JSONNode?) {
        self.value = value
    }

    subscript(dynamicMember name: String) -> Vector { Vector(try? value?.object()[name]) }

    var exists: Bool { value != nil }
    var json: String { String(decoding: present(value?.written) ?? [], as: UTF8.self) }
    var string: String { present(try? value?.string()) ?? "" }
    var hex: [UInt8] { present(try? value?.hex()) ?? [] }
    var base64: [UInt8] { present(Base64.decode(Array(string.utf8).span)) ?? [] }
    var number: Int { present(Int(json)) ?? 0 }
    var list: [Vector] { present(try? value?.elements(atMost: 10_000))?.map(Vector.init) ?? [] }

    private func present<Value>(_ found: Value?) -> Value? {
        #expect(found != nil, "the vector lacks a value at \(value?.path ?? "some place")")
        return found
    }
}

extension Wallet {
    static func of(_ phrase: String = String(repeating: "abandon ", count: 11) + "about") throws -> Wallet {
        let (password, salt) = (Array(phrase.utf8), Array("mnemonic".utf8))
        var seed = [UInt8](repeating: 0, count: 64)
        var span = seed.mutableSpan
        _ = PBKDF2.derive(password: password.span, salt: salt.span, rounds: 2048, into: &span)
        return try of(seed: seed)
    }

    static func of(seed: [UInt8]) throws -> Wallet { try Wallet(seed: seed.span, memory: .guarded) }

    func sign(_ kind: SigningKind, _ json: String, on network: Network, at path: String? = nil) throws -> SignedTexts {
        try read(kind, json, on: network, at: path).sign(with: Keychain(self, for: network), entropy: EntropySource())
    }

    func xpub(at path: String, on network: Network) throws -> String {
        try ExtendedPublicKey(of: self, at: DerivationPath(path), on: network).text
    }
}

extension Network {
    static let bitcoin = named("bitcoin")
    static let bitcoinTestnet = named("bitcoin_testnet")
    static let ethereum = named("ethereum")
    static let solana = named("solana")

    private static func named(_ name: String) -> Network { all.filter { $0.name == name }[0] }
}

func read(_ kind: SigningKind, _ json: String, on network: Network, at path: String? = nil) throws -> any Signable {
    try SigningRequest(
        kind, JSONNode(parsing: Array(json.utf8), name: kind.rawValue), on: network,
        path: path.map { try DerivationPath($0) }
    ).read()
}

extension Signable {
    var page: String {
        Screen.rows(of: intent, isWhole: true).map { "\($0.label): \($0.text)" }.joined(separator: "\n")
    }
}

func refusal(_ body: () throws -> Any) -> RequestError? {
    do {
        _ = try body()
        return nil
    } catch {
        return error as? RequestError
    }
}

extension SeededGenerator {
    /// The bytes with one of them changed, removed or added.
    mutating func changed(_ bytes: [UInt8]) -> [UInt8] {
        var bytes = bytes
        let (place, other) = (Int.random(in: bytes.indices, using: &self), UInt8.random(in: 1...255, using: &self))
        switch next() % 8 {
        case 0: bytes.remove(at: place)
        case 1: bytes.insert(other, at: place)
        default: bytes[place] ^= other
        }
        return bytes
    }
}
