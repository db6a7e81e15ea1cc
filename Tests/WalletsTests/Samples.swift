// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Primitives
import Protocol
import SecretMemory
import Testing
import TextFormats
import VectorKit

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
    var base64: [UInt8] { present(try? value?.base64()) ?? [] }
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

    func sign(_ kind: SigningOrder.Kind, _ json: String, on chain: Chain, at path: String? = nil) throws -> Signed {
        try SigningOrder(kind, json, on: chain, at: path).sign(with: self, entropy: EntropySource())
    }
}

extension SigningOrder {
    init(_ kind: Kind, _ json: String, on chain: Chain, at path: String? = nil) throws {
        try self.init(
            kind, JSONNode(parsing: Array(json.utf8), name: kind.rawValue), on: chain,
            path: path.map { try DerivationPath($0) })
    }

    var page: String { words.map { "\($0.label): \($0.text)" }.joined(separator: "\n") }
}

func refusal(_ body: () throws -> Any) -> WalletRefusal? {
    do {
        _ = try body()
        return nil
    } catch {
        return error as? WalletRefusal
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
