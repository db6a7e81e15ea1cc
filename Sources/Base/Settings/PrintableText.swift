// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Untrusted text made safe to quote on one line of a message: at most 100 characters, and none that moves the cursor,
/// ends the line or changes the reading direction.
struct PrintableText: CustomStringConvertible {
    /// In Unicode scalars, because a grapheme can have any length.
    static let limit = 100

    let description: String

    init(_ text: String) {
        // Each scalar produces at least one, so the rest cannot be shown.
        let units = text.unicodeScalars.prefix(Self.limit + 1).map(Self.escaped)
        let total = units.reduce(0) { $0 + $1.unicodeScalars.count }
        guard total > Self.limit else {
            description = units.joined()
            return
        }
        var shown = ""
        var left = Self.limit - 1
        for unit in units {
            left -= unit.unicodeScalars.count
            guard left >= 0 else { break }
            shown += unit
        }
        description = shown + "…"
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\n": return "\\n"
        case "\r": return "\\r"
        case "\t": return "\\t"
        case "\"", "\\": return "\\\(scalar)"
        default: break
        }
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .unassigned, .surrogate:
            return "\\u{\(String(scalar.value, radix: 16))}"
        default:
            return String(scalar)
        }
    }
}
