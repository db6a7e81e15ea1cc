// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

extension String {
    /// The text in quotation marks, with an escape for every character that could hide, move or reorder others.
    /// Aliases, names and arguments may come from people who try to impersonate someone else.
    ///
    /// The escape `\u{…}` replaces control, bidirectional and other format characters, invisible characters, line
    /// separators, unassigned and private characters, and every space except the ASCII one. If a text mixes scripts,
    /// such as a Cyrillic `а` among Latin letters, or has combining marks, everything that is not ASCII is escaped.
    /// Texts that differ only in such characters never look the same.
    package var quoted: String {
        mayDeceive ? spelled : quoted { $0.isPlain }
    }

    /// The text in quotation marks, with an escape for everything that is not ASCII. Use it to show two texts that
    /// differ, so that they never look the same.
    package var spelled: String {
        quoted { $0.isASCII && $0.isPlain }
    }

    private func quoted(asItIs isPlain: (Unicode.Scalar) -> Bool) -> String {
        var result = "\""
        for scalar in unicodeScalars {
            switch scalar {
            case "\"", "\\": result += "\\\(scalar)"
            default: result += isPlain(scalar) ? "\(scalar)" : "\\u{\(String(scalar.value, radix: 16))}"
            }
        }
        return result + "\""
    }

    private var mayDeceive: Bool {
        let scripts = Set(unicodeScalars.compactMap { Script($0) })
        return scripts.count > 1 || scripts.contains(.disguise)
    }
}

/// The script of a letter, precise enough to notice a mixture of scripts.
private enum Script: Hashable {
    case latin
    case greek
    case cyrillic
    /// Chinese, Japanese and Korean, whose texts combine several scripts.
    case eastAsian
    /// Any other script, identified by the Unicode block of 128 code points.
    case other(UInt32)
    /// Combining marks, and letters that imitate others, such as fullwidth and mathematical ones.
    case disguise

    /// - Returns: nil for characters that belong to every script.
    init?(_ scalar: Unicode.Scalar) {
        switch scalar.properties.generalCategory {
        case .nonspacingMark, .spacingMark, .enclosingMark: self = .disguise
        case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .otherLetter, .letterNumber:
            self = Self.ofLetter(scalar)
        case .modifierLetter:
            self = (0x3000...0x30FF).contains(scalar.value) ? .eastAsian : .disguise
        case .decimalNumber, .otherNumber:
            guard !scalar.isASCII else { return nil }
            self = .disguise
        default: return nil
        }
    }

    private static func ofLetter(_ scalar: Unicode.Scalar) -> Script {
        switch scalar.value {
        case 0x41...0x7A, 0xAA, 0xBA, 0xC0...0x24F, 0x1E00...0x1EFF: .latin
        case 0x370...0x3FF, 0x1F00...0x1FFF: .greek
        case 0x400...0x52F: .cyrillic
        case 0x2E80...0x9FFF, 0xAC00...0xD7FF, 0xF900...0xFAFF, 0x20000...0x3FFFF: .eastAsian
        // Phonetic, superscript, letter-like, Roman, fullwidth and mathematical letters.
        case 0x250...0x2AF, 0x1D00...0x1DBF, 0x2071...0x218F, 0x24B6...0x24E9, 0xFB00...0xFB06, 0xFF00...0xFFEF,
            0x1D400...0x1D7FF:
            .disguise
        default: .other(scalar.value >> 7)
        }
    }
}

extension Unicode.Scalar {
    fileprivate var isPlain: Bool {
        if properties.isDefaultIgnorableCodePoint { return false }
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .unassigned, .privateUse: return false
        case .spaceSeparator: return self == " "
        default: return true
        }
    }
}

extension String {
    /// The text as one word of a shell's command line.
    package var shellWord: String {
        let isPlain = utf8.allSatisfy { byte in
            (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte & 0xDF) || "@%+=:,./_-".utf8.contains(byte)
        }
        return isPlain ? self : "'" + replacing("'", with: #"'\''"#) + "'"
    }
}

extension String {
    /// The beginning of the text. It counts scalars, because a grapheme cluster can have any length.
    package func cut(toScalars count: Int) -> String {
        String(String.UnicodeScalarView(unicodeScalars.prefix(count)))
    }
}

extension String {
    /// A cell in a message: short, and unable to steer a terminal.
    package var shown: String {
        let start = cut(toScalars: 130)
        return start.quoted + (start.utf8.count < utf8.count ? "…" : "")
    }
}

extension String {
    /// Without the white space and the invisible characters at its ends, which come with pasted text.
    package var trimmed: String {
        func isBlank(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.isWhitespace || !scalar.isVisible }
        var scalars = unicodeScalars.drop(while: isBlank)
        while let last = scalars.last, isBlank(last) { scalars.removeLast() }
        return String(scalars)
    }
}

extension String {
    /// Its beginning, with U+FFFD in place of each invisible character.
    package func visible(within bytes: Int) -> String {
        var room = bytes
        let scalars: [Unicode.Scalar] = unicodeScalars.prefix(bytes).map { $0.isVisible ? $0 : "\u{FFFD}" }
        let kept = scalars.prefix { scalar in
            room -= UTF8.width(scalar)
            return room >= 0
        }
        return String(String.UnicodeScalarView(kept))
    }
}
