// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Testing
import TextFormats

@testable import NitroAttestation

@Suite("answers of a Nitro Security Module")
struct NSMAnswerTests {
    @Test("a truncated answer is refused, wherever it ends", arguments: KnownExchange.all)
    func truncated(exchange: KnownExchange) {
        let answer = KnownExchange.bytes(exchange.answerHexadecimal)
        for count in answer.indices {
            #expect(throws: CBORError.malformed, "\(count) bytes") { try NSMAnswer(parsing: Array(answer[..<count])) }
        }
    }

    @Test("an answer with a trailing byte is refused", arguments: KnownExchange.all)
    func trailing(exchange: KnownExchange) {
        let answer = KnownExchange.bytes(exchange.answerHexadecimal)
        #expect(throws: CBORError.malformed) { try NSMAnswer(parsing: answer + [0]) }
    }

    /// Known answers with another encoding of a map's length or another order of its members.
    private static let otherForms: [(String, NSMAnswer)] = [
        ("a16947657452616e646f6dbf6672616e646f6d4101ff", .random([1])),
        (
            "a16b4465736372696265504352bf64646174615830\(String(repeating: "00", count: 48))646c6f636bf4ff",
            .register(NSMRegister(value: NSMDouble.zero, isLocked: false))
        ),
    ]

    @Test("maps of indefinite length and members in another order are accepted", arguments: otherForms)
    func otherForm(hexadecimal: String, answer: NSMAnswer) throws {
        #expect(try NSMAnswer(parsing: KnownExchange.bytes(hexadecimal)) == answer)
    }

    /// One value of each kind in hexadecimal: numbers, strings, tagged, nested and floating-point.
    private static let unknownValues = [
        "00", "1b0000000100000000", "20", "390100", "f5", "f6", "f820", "f93c00", "fb3ff0000000000000", "4101",
        "6161", "c101", "80", "8201820203", "a0", "a10102", "bf61618101ff",
    ]

    @Test("unknown members of later versions are ignored, whatever their type", arguments: unknownValues)
    func unknown(value: String) throws {
        for answer in ["a2656c61746572\(value)6672616e646f6d4101", "bf6672616e646f6d4101656c61746572\(value)ff"] {
            let bytes = KnownExchange.bytes("a16947657452616e646f6d" + answer)
            #expect(try NSMAnswer(parsing: bytes) == .random([1]))
            #expect(throws: CBORError.malformed) { try NSMAnswer(parsing: bytes.dropLast()) }
        }
    }

    @Test("a module description with an additional member is accepted")
    func longerDescription() throws {
        let known = try #require(KnownExchange.all.first).answerHexadecimal
        // The map of seven members gets an eighth one.
        let longer = known.replacing("a76", with: "a8656c61746572816161" + "6", maxReplacements: 1)
        #expect(longer != known)
        #expect(
            try NSMAnswer(parsing: KnownExchange.bytes(longer))
                == NSMAnswer(parsing: KnownExchange.bytes(known)))
    }

    private static let otherAnswers: [(why: String, hexadecimal: String)] = [
        ("nothing", ""),
        ("an unknown text", "684c6f636b50435272"),
        ("a number", "01"),
        ("two answers in one", "a2684c6f636b50435273f6684c6f636b50435272f6"),
        ("an empty map", "a0"),
        ("an unknown name", "a16947657452616e646f6ea16672616e646f6d4101"),
        ("an outer map of indefinite length", "bf6947657452616e646f6da16672616e646f6d4101ff"),
        ("an unknown refusal", "a1654572726f726753756363657373"),
        ("a refusal in bytes", "a1654572726f724c496e76616c6964496e646578"),
        ("random bytes as text", "a16947657452616e646f6da16672616e646f6d6161"),
        ("no random bytes", "a16947657452616e646f6da16672616e646f6d40"),
        ("a length in a longer form than needed", "a16947657452616e646f6da16672616e646f6d580101"),
        ("an unknown member with an invalid value", "a16947657452616e646f6da2656c61746572ff6672616e646f6d4101"),
        (
            "an unknown member that is nested too deeply",
            "a16947657452616e646f6da2656c61746572\(String(repeating: "81", count: 16))006672616e646f6d4101"
        ),
        ("a member twice", "a16947657452616e646f6da26672616e646f6d41016672616e646f6d4101"),
        ("a member of another answer", "a16947657452616e646f6da164646174614101"),
        ("a missing member", "a16b4465736372696265504352a1646c6f636bf5"),
        ("a register of 47 bytes", "a16b4465736372696265504352a2646c6f636bf56464617461582f" + zeros(47)),
        ("a register of 49 bytes", "a16b4465736372696265504352a2646c6f636bf564646174615831" + zeros(49)),
        ("a lock that is a number", "a16b4465736372696265504352a2646c6f636b0164646174615830" + zeros(48)),
        ("an extension of 32 bytes", "a169457874656e64504352a164646174615820" + zeros(32)),
        ("an empty document", "a16b4174746573746174696f6ea168646f63756d656e7440"),
        ("a document that is null", "a16b4174746573746174696f6ea168646f63756d656e74f6"),
    ]

    @Test("a malformed answer is refused", arguments: otherAnswers)
    func malformed(why: String, hexadecimal: String) throws {
        let bytes = try #require(Hex.decode(hexadecimal))
        #expect(throws: CBORError.malformed, "\(why)") { try NSMAnswer(parsing: bytes) }
    }

    /// Parts of the known description, with replacements that no module would send.
    private static let descriptions: [(part: String, other: String)] = [
        ("66534841333834", "66534841323536"),
        ("686d61785f706372731820", "686d61785f706372731a00010000"),
        ("686d61785f706372731820", "686d61785f7063727320"),
        ("0e0f", "0f0e"),
        ("0e0f", "0e0e"),
        ("0e0f", "0e20"),
        ("90", "91"),
        ("6e692d313233342d656e6335363738", "60"),
        ("6d76657273696f6e5f706174636800", "6d76657273696f6e5f6d696e6f7200"),
        ("6d76657273696f6e5f706174636800", "6d76657273696f6e5f706174636900"),
    ]

    @Test("an invalid module description is refused", arguments: descriptions)
    func description(part: String, other: String) throws {
        let known = try #require(KnownExchange.all.first).answerHexadecimal
        let changed = known.replacing(part, with: other, maxReplacements: 1)
        #expect(changed != known)
        let bytes = try #require(Hex.decode(changed))
        #expect(throws: CBORError.malformed) { try NSMAnswer(parsing: bytes) }
    }

    private static func zeros(_ count: Int) -> String {
        String(repeating: "00", count: count)
    }
}
