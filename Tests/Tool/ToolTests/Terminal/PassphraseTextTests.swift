// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Testing

@testable import Session

@Suite("saved passphrases")
struct PassphraseTextTests {
    private func text(_ given: [UInt8]) throws -> String {
        String(decoding: given[try PassphraseText.range(in: given.span)], as: UTF8.self)
    }

    @Test(
        "a byte order mark and one line ending are removed, and everything else is kept",
        arguments: [
            ("word", "word"), ("word\n", "word"), ("word\r\n", "word"), ("word\r", "word"), (" word \n", " word "),
            ("\u{FEFF}word\r\n", "word"), ("\u{FEFF}", nil), ("\n", nil), ("", nil), ("\"a\tb\"", "\"a\tb\""),
            ("\u{FEFF}\u{FEFF}x", "\u{FEFF}x"),
        ] as [(String, String?)]
    )
    func found(given: String, passphrase: String?) throws {
        if let passphrase {
            #expect(try text(Array(given.utf8)).utf8.elementsEqual(passphrase.utf8))
        } else {
            #expect(throws: SecretInputError.empty) { try text(Array(given.utf8)) }
        }
    }

    @Test(
        "a passphrase that cannot be typed at a prompt is refused",
        arguments: [
            (Array("word\n\n".utf8), SecretInputError.secondLine), (Array("word\r\n\r\n".utf8), .secondLine),
            (Array("one\ntwo".utf8), .secondLine), (Array("\nword".utf8), .secondLine),
            (Array("one\rtwo\u{7}\n".utf8), .secondLine), (Array("wo\u{7}rd".utf8), .controlCharacter),
            (Array("wo\u{85}rd".utf8), .controlCharacter), (Array("word\u{7F}".utf8), .controlCharacter),
            ([0x61, 0xFF], .notUTF8), ([0xFF, 0xFE, 0x61, 0], .utf16), ([0xFE, 0xFF, 0, 0x61], .utf16),
            ([0x61, 0, 0x62, 0], .notUTF8),
        ] as [([UInt8], SecretInputError)]
    )
    func refused(given: [UInt8], error: SecretInputError) {
        #expect(throws: error) { try text(given) }
    }

    @Test(
        "spaces at the ends, invisible characters and enclosing quotation marks are pointed out",
        arguments: [
            ("pass word", []), ("it's", []), ("\"", []), ("\"a", []), ("❤️ 👨‍👩‍👧", []), ("Zürich", []),
            (" word", ["space"]), ("word ", ["space"]), ("word\t", ["space", "invisible"]),
            ("wo\u{200B}rd", ["invisible"]), ("wo\u{A0}rd", ["invisible"]), ("word\u{FEFF}", ["invisible"]),
            ("wo\u{AD}rd", ["invisible"]), ("\"word\"", ["quotation"]), ("'word'", ["quotation"]),
            ("„word“", ["quotation"]), ("\u{201C}word\u{201D}", ["quotation"]), ("«word»", ["quotation"]),
        ]
    )
    func remarked(passphrase: String, words: [String]) {
        let remarks = PassphraseText.remarks(on: Array(passphrase.utf8).span)
        #expect(remarks.count == words.count)
        for (remark, word) in zip(remarks, words) { #expect(remark.contains(word)) }
    }
}
