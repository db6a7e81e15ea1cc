// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Tables

/// A cell in a spreadsheet's currency or accounting format, such as `$1,200.50` or `1.200,50 €`.
struct FormattedAmount {
    private static let dollars = ["US$", "$US", "$ US", "$\u{A0}US"]

    /// The cell without its currency sign.
    let text: String
    /// nil if it has none directly before or after its number.
    let sign: String?

    init(_ written: String) {
        // In German, `1.200,- $` is a whole amount.
        let cell = written.replacing(",- ", with: ",00 ").replacing(",-\u{A0}", with: ",00 ")
        let signs = Self.dollars + cell.filter(\.isCurrencySymbol).prefix(1).map(String.init)
        let numberEnd = cell.firstIndex { $0.isLetter || $0.isCurrencySymbol } ?? cell.endIndex
        for sign in signs {
            if cell.hasPrefix(sign), case let rest = String(cell.dropFirst(sign.count)).trimmed,
                rest.first?.isDigit == true
            {
                (text, self.sign) = (rest, sign)
                return
            }
            // A symbol such as `$WIF` keeps its sign.
            let rest = cell[numberEnd...].dropFirst(sign.count)
            if cell.first?.isDigit == true, cell[numberEnd...].hasPrefix(sign), rest.first?.isWhitespace ?? true {
                (text, self.sign) = (String(cell[..<numberEnd]).trimmed + rest, sign)
                return
            }
        }
        (text, sign) = (cell, nil)
    }

    /// Whether it has a minus or brackets, as a credit does.
    var isNegative: Bool { text.contains(where: \.isDigit) && text.contains { "-−–(".contains($0) } }
}
