// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import GatewayAccess

@Suite("eight words to compare by voice")
struct SpokenWordsTests {
    /// Computed with libsodium's crypto_pwhash in another language.
    @Test(
        "the words are those of Argon2id over the bytes",
        arguments: [
            ([UInt8](repeating: 0, count: 32), "fog soul square dignity pyramid tornado biology solar"),
            (Array(0..<32), "ritual disease paper donkey evoke language emotion fossil"),
        ])
    func known(bytes: [UInt8], text: String) throws {
        #expect(try SpokenWords(bytes).text == text)
    }

    @Test("typed words may have capital letters, commas and spaces, but no other word")
    func typed() throws {
        let words = try SpokenWords([UInt8](repeating: 0, count: 32))
        #expect(words.match(" Fog, soul  square\ndignity pyramid tornado biology SOLAR "))
        for wrong in ["", "fog", "fog soul square dignity pyramid tornado biology", words.text + " fog"] {
            #expect(!words.match(wrong))
        }
    }
}
