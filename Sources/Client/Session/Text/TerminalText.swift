// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Makes other people's text safe to show on a terminal.
package enum TerminalText {
    /// The text with U+FFFD in place of every character that could control a terminal or reorder a line.
    package static func printable(_ text: String) -> String {
        var result = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            result.append(steersTerminal(scalar) ? "\u{FFFD}" : scalar)
        }
        return String(result)
    }

    /// The JSON with an escape in place of every character that could control a terminal or reorder a line. Above
    /// U+FFFF that takes two escapes, a surrogate pair (RFC 8259, section 7).
    package static func escaped(_ json: String) -> String {
        guard json.unicodeScalars.contains(where: steersTerminal) else { return json }
        var result = ""
        for scalar in json.unicodeScalars {
            guard steersTerminal(scalar) else {
                result.unicodeScalars.append(scalar)
                continue
            }
            for unit in String(scalar).utf16 {
                let digits = String(unit, radix: 16)
                result += "\\u" + String(repeating: "0", count: 4 - digits.utf8.count) + digits
            }
        }
        return result
    }

    private static func steersTerminal(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .lineSeparator, .paragraphSeparator, .format: true
        default: false
        }
    }
}
