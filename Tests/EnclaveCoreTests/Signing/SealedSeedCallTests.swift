// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats
import VectorKit

@testable import EnclaveCore

@Suite("requests for encrypted phrases")
struct SealedSeedCallTests {
    private let arena: SecretArena
    private static let key = (try? Member("recipient").key.publicKey.bytes) ?? []
    private static let hex = Hex.encode(key)
    private static let signature = String(repeating: "ab", count: 64)

    init() throws {
        arena = try SecretArena([.init(bytes: 64, slots: 4), .init(bytes: 1024, slots: 2)])
    }

    private func order(_ json: String) throws -> SealedSeedCall {
        try order(Array(json.replacing("KEY", with: Self.hex).replacing("SIG", with: Self.signature).utf8))
    }

    private func order(_ json: [UInt8]) throws -> SealedSeedCall {
        try SealedSeedCall(json.span, arena: arena)
    }

    @Test("only the recipient is required, and null means absent")
    func defaults() throws {
        let full = #"{"recipient":"KEY","strength":null,"language":null,"passphrase":null,"approvals":null}"#
        for json in [#"{"recipient":"KEY"}"#, full] {
            let order = try order(json)
            #expect(order.strength == .bits256 && order.delivery.language == nil && order.delivery.passphrase == nil)
            #expect(order.delivery.origin == nil && order.approvals.list.isEmpty && order.approvals.validUntil == nil)
            #expect(order.delivery.recipient.bytes == Self.key)
            #expect(order.delivery.requestDigest == SHA256.digest(Array(json.replacing("KEY", with: Self.hex).utf8)))
        }
    }

    @Test("all fields are read as the client sent them")
    func fields() throws {
        let order = try order(
            #"{"strength":1.28e2,"language":"czech","passphrase":"\u00e9\n\ud83d\udd11","seed_type":"t","#
                + #""seed_data":"","#
                + #""recipient":"KEY","approvals":[{"member_alias":"a\u0062","signature":"SIG"}],"valid_until_ms":5}"#)
        #expect(order.strength == .bits128 && order.delivery.language == .czech)
        #expect(order.delivery.passphrase?.withBytes { bytes in bytes.indices.map { bytes[$0] } } == Array("é\n🔑".utf8))
        #expect(order.delivery.origin?.type == "t" && order.delivery.origin?.data == "")
        #expect(order.approvals.list == [.init(memberAlias: "ab", signature: [UInt8](repeating: 0xab, count: 64))])
        #expect(order.approvals.validUntil == 5)
    }

    @Test("a public key may be a list of integers, hexadecimal digits, or base64")
    func forms() throws {
        let list = "[" + Self.key.map { "\($0)" }.joined(separator: ", ") + "]"
        for value in [list, "\"0x\(Self.hex)\"", "\"\(Self.hex.uppercased())\\n\""] {
            #expect(try order("{\"recipient\":\(value)}").delivery.recipient.bytes == Self.key)
        }
    }

    @Test(
        "an invalid body is refused with the name of its field",
        arguments: [
            ("", "recipient"), ("null", "recipient"), ("[]", nil), (#"{"recipient":"KEY""#, nil),
            (#"{"recipient":"KEY"} x"#, nil),
            (#"{"recipient":"KEY","recipient":"KEY"}"#, "recipient"), (#"{"recipient":"KEY","other":1}"#, "other"),
            ("{}", "recipient"), (#"{"recipient":"04"}"#, "recipient"), (#"{"recipient":[1,256]}"#, "recipient"),
            (#"{"recipient":5}"#, "recipient"), (#"{"recipient":"KEY","strength":100}"#, "strength"),
            (#"{"recipient":"KEY","strength":128.5}"#, "strength"),
            (#"{"recipient":"KEY","strength":"128"}"#, "strength"),
            (#"{"recipient":"KEY","language":"English"}"#, "language"),
            (#"{"recipient":"KEY","seed_type":"t"}"#, "seed_data"),
            (#"{"recipient":"KEY","seed_data":"d"}"#, "seed_type"),
            (#"{"recipient":"KEY","seed_type":"","seed_data":"d"}"#, "seed_type"),
            (#"{"recipient":"KEY","passphrase":["p"]}"#, "passphrase"),
            (#"{"recipient":"KEY","valid_until_ms":5}"#, "seed_type"),
            (#"{"recipient":"KEY","seed_type":"t","seed_data":"d","valid_until_ms":-5}"#, "valid_until_ms"),
            (#"{"recipient":"KEY","approvals":[{"member_alias":"a","signature":"SIG"}]}"#, "valid_until_ms"),
            (#"{DERIVED,"approvals":[]}"#, "approvals"),
            (#"{DERIVED,"approvals":[{"member_alias":"a"}]}"#, "approvals[0].signature"),
            (#"{DERIVED,"approvals":[{"member_alias":"a","signature":"00"}]}"#, "approvals[0].signature"),
            (#"{DERIVED,"approvals":[{"member_alias":"a","signature":"SIG","x":1}]}"#, "approvals[0].x"),
        ] as [(String, String?)])
    func refused(json: String, field: String?) {
        let json = json.replacing(
            "DERIVED", with: #""recipient":"KEY","seed_type":"t","seed_data":"d","valid_until_ms":5"#)
        let error = #expect(throws: RequestError.self) { _ = try order(json) }
        #expect(error?.field == field)
        #expect(arena.slotsLent == 0)
    }

    @Test("a recipient must consist of two different points on the curve")
    func points() throws {
        let point = Array(Self.key.prefix(65))
        for bytes in [[UInt8](repeating: 4, count: 130), point + point] {
            #expect(throws: EnclaveError(.badPublicKey, field: "recipient")) {
                _ = try order(Array("{\"recipient\":\"\(Hex.encode(bytes))\"}".utf8))
            }
        }
    }

    @Test("a passphrase may have 1024 bytes, however it is escaped")
    func passphrase() throws {
        for (letter, most) in [("x", 1024), ("\\u0078", 1024), ("\\u00e9", 512)] {
            let longest = String(repeating: letter, count: most)
            let count = try order(#"{"recipient":"KEY","passphrase":"\#(longest)"}"#).delivery.passphrase?.withBytes {
                $0.count
            }
            #expect(count == 1024)
            #expect(throws: RequestError.outOfRange("passphrase", expected: "at most 1024 bytes of UTF-8")) {
                _ = try order(#"{"recipient":"KEY","passphrase":"\#(longest + letter)"}"#)
            }
        }
        #expect(arena.slotsLent == 0)
    }

    @Test("mutated bodies are refused or read, and never keep secret memory", arguments: 0..<8 as Range<UInt64>)
    func mutations(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let body = Array(
            (#"{"strength":128,"language":"czech","passphrase":"p\u00e9\\","seed_type":"t","#
                + #""seed_data":"d","recipient":""#
                + Self.hex + #"","approvals":[{"member_alias":"a","signature":""# + Self.signature
                + #""},{"member_alias":"b","signature":[1,2]}],"valid_until_ms":5}"#).utf8)
        let pieces = ["\"", "\\", "{", "}", "[", "]", ",", ":", "null", "-", "1e999", "\\u0000", "\\ud800", " "].map {
            Array($0.utf8)
        }
        for _ in 0..<RunLength.of(short: 500, long: 5000) {
            var mutated = body
            for _ in 0..<Int.random(in: 1...3, using: &generator) {
                let start = Int.random(in: 0..<mutated.count, using: &generator)
                let end = min(mutated.count, start + Int.random(in: 0..<40, using: &generator))
                let piece = pieces.randomElement(using: &generator) ?? []
                mutated.replaceSubrange(start..<(Bool.random(using: &generator) ? start : end), with: piece)
            }
            do {
                let order = try order(mutated)
                #expect(order.delivery.recipient.bytes.count == 130)
            } catch {
                #expect(error is RequestError || (error as? EnclaveError)?.code == .badPublicKey)
            }
            #expect(arena.slotsLent == 0)
        }
    }
}
