// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import CommandKit

@Suite("A phrase in columns")
struct WordColumnsTests {
    @Test("twelve words are shown in two columns of six, numbered downwards")
    func twelve() {
        let words = "zoo abandon a b c d e f g h i j".split(separator: " ")
        #expect(
            WordColumns.lines(words) == [
                "   1. zoo         7. e",
                "   2. abandon     8. f",
                "   3. a           9. g",
                "   4. b          10. h",
                "   5. c          11. i",
                "   6. d          12. j",
            ]
        )
    }

    @Test("an incomplete last column leaves the lower lines shorter")
    func fifteen() {
        let words = (1...15).map { _ in Substring("word") }
        let lines = WordColumns.lines(words)
        #expect(lines.count == 6)
        #expect(lines[2] == "   3. word     9. word    15. word")
        #expect(lines[3] == "   4. word    10. word")
    }

    @Test("a narrow terminal gets fewer columns, so that no word is broken", arguments: [80, 40, 31, 16, 5])
    func narrow(width: Int) {
        let words = (1...24).map { _ in Substring("absolute") }
        let lines = WordColumns.lines(words, width: width)
        #expect(lines.count == [80: 6, 40: 12, 31: 12, 16: 24, 5: 24][width])
        #expect(lines.allSatisfy { $0.utf8.count <= max(width, 15) })
    }

    @Test("wide characters line up")
    func wide() {
        let words = ["あい", "か\u{3099}", "ab", "x", "x", "x", "y", "y", "y"].map { Substring($0) }
        let lines = WordColumns.lines(words)
        #expect(lines[0] == "   1. あい     7. y")
        #expect(lines[1] == "   2. か\u{3099}       8. y")
        #expect(lines[2] == "   3. ab       9. y")
    }
}
