// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentLists

@Suite("Similar payment ids")
struct SimilarIDsTests {
    @Test(
        "an id that a spreadsheet or a person has rewritten is similar to the paid one",
        arguments: [
            ("0041", "41"), ("may-001", "1-May"), ("may-001", "May-01"), ("may-001", "2001-05-01"), ("7.10", "7.1"),
            ("2026-05-06", "06.05.2026"), ("2026-05-06", "5/6/26"), ("2026-05-06", "46148"), ("+4917", "4917"),
            ("12345678901234567", "12345678901234600"), ("INV-0007", "inv-7"), ("no\u{A0}break", "no break"),
            ("zero\u{200B}width", "zerowidth"), ("INV-1", "#INV-1"), ("#1001", "1001"), ("#1001", "// #1001"),
            ("INV-1", "# \"INV-1\""), ("0051", "=\"0051\""), ("=\"0051\"", "51"), ("#1001", "'#1001"),
            ("2026-05-06", "#5/6/26"),
        ])
    func similar(paid: String, rewritten: String) {
        #expect(SimilarIDs([paid]).first(like: rewritten) == paid)
    }

    @Test(
        "the next invoice and the next month are new ids",
        arguments: [
            ("0041", "0042"), ("INV-0007", "INV-0070"), ("rent-may", "rent-june"), ("may-001", "jun-001"),
            ("2026-05", "2026-06"), ("2026-05-06", "2026-06-05"), ("12345678901234567", "12345678901234568"),
            ("#1001", "#1002"), ("2026-05-06", "=\"2026-06-05\""),
        ])
    func different(paid: String, next: String) {
        #expect(SimilarIDs([paid]).first(like: next) == nil)
    }
}
