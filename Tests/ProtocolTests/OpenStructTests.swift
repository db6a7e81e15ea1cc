// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Protocol

@Suite("extensible structs")
struct OpenStructTests {
    private struct Part: Codable, Equatable {
        var name: String
        var note: String?
    }

    private struct Older: Codable, Equatable {
        var parts: [Part]
        var secret: SecretField
        var hint: UInt8?
        var last: SecretField?
    }

    private struct NewerPart: Codable, Equatable {
        var name: String
        var note: String?
        var place: Part?
    }

    private struct Newer: Codable, Equatable {
        var parts: [NewerPart]
        var secret: SecretField
        var hint: UInt8?
        var last: SecretField?
        var more: SecretField?
        var recipient: [UInt8]?
    }

    private func bytes(of value: some Encodable) throws -> [UInt8] {
        let encoder = BinaryEncoder()
        try encoder.encode(value, as: .open)
        return encoder.bytes
    }

    private func read<Value: Decodable>(
        _ type: Value.Type, _ bytes: [UInt8], secretCount: Int, passesOver: Bool
    ) throws(FrameError) -> Value {
        let decoder = BinaryDecoder(bytes, secretCount: secretCount, as: .open, passesOver: passesOver)
        let value = try decoder.decode(type)
        try decoder.finish()
        return value
    }

    private static let older = Older(
        parts: [Part(name: "a", note: nil), Part(name: "b", note: "n")], secret: SecretField(count: 2), hint: 7,
        last: nil)

    private func newer(more: Int?, recipient: [UInt8]?) -> Newer {
        Newer(
            parts: [NewerPart(name: "a", note: nil, place: nil), NewerPart(name: "b", note: "n", place: nil)],
            secret: SecretField(count: 2), hint: 7, last: nil, more: more.map { SecretField(count: $0) },
            recipient: recipient)
    }

    @Test("an extensible struct keeps its bytes")
    func layout() throws {
        #expect(
            try bytes(of: Self.older) == [
                2, 0, 0, 0,
                5, 0, 0, 0, 1, 0, 0, 0, 0x61,
                11, 0, 0, 0, 1, 0, 0, 0, 0x62, 1, 1, 0, 0, 0, 0x6E,
                0, 0, 0, 0, 2, 0, 0, 0,
                1, 7,
            ])
        #expect(try bytes(of: NoFields()).isEmpty)
    }

    @Test("a newer sender that leaves its new fields empty sends the same bytes as an older one")
    func unused() throws {
        #expect(try bytes(of: newer(more: nil, recipient: nil)) == bytes(of: Self.older))
        #expect(
            try read(Newer.self, try bytes(of: Self.older), secretCount: 2, passesOver: false)
                == newer(more: nil, recipient: nil))
    }

    @Test("new fields of an answer are ignored, with their secrets")
    func passedOver() throws {
        var sent = newer(more: 3, recipient: [9])
        sent.parts[0].place = Part(name: "p", note: nil)
        sent.last = SecretField(count: 1)
        let bytes = try bytes(of: sent)
        let read = try read(Older.self, bytes, secretCount: 6, passesOver: true)
        #expect(read.parts == Self.older.parts)
        #expect(read.secret.range == 0..<2)
        #expect(read.last?.range == 2..<3)
    }

    @Test("a request with a field that the older side lacks is refused, at any depth")
    func refused() throws {
        var inside = newer(more: nil, recipient: nil)
        inside.parts[1].place = Part(name: "p", note: nil)
        for sent in [newer(more: nil, recipient: [9]), newer(more: 0, recipient: nil), inside] {
            let bytes = try bytes(of: sent)
            #expect(throws: FrameError.unknownField) {
                try read(Older.self, bytes, secretCount: 2, passesOver: false)
            }
        }
    }

    @Test("lengths beyond the end and secrets in the wrong place are refused")
    func damaged() throws {
        let whole = try bytes(of: Self.older)
        for place in [4, 13] {
            var changed = whole
            changed[place] += 100
            #expect(throws: FrameError.malformed) { try read(Older.self, changed, secretCount: 2, passesOver: true) }
        }
        var shifted = whole
        shifted[28] = 1
        #expect(throws: FrameError.malformed) { try read(Older.self, shifted, secretCount: 3, passesOver: false) }
        #expect(throws: FrameError.malformed) { try read(Older.self, shifted, secretCount: 2, passesOver: true) }
    }
}
