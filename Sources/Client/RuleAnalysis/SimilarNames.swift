// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// Finds names that people would take for one another.
package enum SimilarNames {
    /// Latin letters, and the Cyrillic capitals, Cyrillic small letters and Greek letters with their shapes.
    private static let twins: [(latin: String, others: [UInt32])] = [
        (
            "ABEKMHOPCTXYIJS",
            [0x410, 0x412, 0x415, 0x41A, 0x41C, 0x41D, 0x41E, 0x420, 0x421, 0x422, 0x425, 0x423, 0x406, 0x408, 0x405]
        ),
        (
            "aeopcyxijs",
            [0x430, 0x435, 0x43E, 0x440, 0x441, 0x443, 0x445, 0x456, 0x458, 0x455]
        ),
        (
            "ABEZHIKMNOPTYXov",
            [
                0x391, 0x392, 0x395, 0x396, 0x397, 0x399, 0x39A, 0x39C, 0x39D, 0x39F, 0x3A1, 0x3A4, 0x3A5, 0x3A7, 0x3BF,
                0x3BD,
            ]
        ),
    ]
    private static let latinTwin = Dictionary(
        twins.flatMap { zip($0.others, $0.latin.unicodeScalars) }, uniquingKeysWith: { first, _ in first })

    /// For each name that looks like an earlier one, the places of both. Such names differ only in spaces, invisible
    /// characters, case, the encoding of accents, or letters of the same shape.
    package static func pairs(in names: [String]) -> [(Int, Int)] {
        var byLetters: [String: Int] = [:]
        var byShapes: [String: Int] = [:]
        var pairs: [(Int, Int)] = []
        for (place, name) in names.enumerated() {
            let visible = visibleCharacters(of: name)
            // One key for both would make "Ali" the same as "All".
            let (letters, shapes) = (visible.lowercased(), visible.replacing("I", with: "l").replacing("0", with: "O"))
            if let earlier = byLetters[letters] ?? byShapes[shapes] { pairs.append((earlier, place)) }
            byLetters[letters] = byLetters[letters] ?? place
            byShapes[shapes] = byShapes[shapes] ?? place
        }
        return pairs
    }

    private static func visibleCharacters(of name: String) -> String {
        let scalars = decomposed(name).unicodeScalars.compactMap { scalar -> Unicode.Scalar? in
            let properties = scalar.properties
            if properties.isWhitespace || properties.isDefaultIgnorableCodePoint { return nil }
            return properties.isDash ? "-" : latinTwin[scalar.value] ?? scalar
        }
        return String(String.UnicodeScalarView(scalars))
    }

    /// In the normal form NFKD, which also replaces ligatures and wide letters.
    private static func decomposed(_ name: String) -> String {
        let bytes = Array(name.utf8)
        var scratch = [UInt8](repeating: 0, count: UnicodeText.scratchBytes(for: bytes.count))
        var span = scratch.mutableSpan
        guard let count = UnicodeText.normalize(bytes.span, into: &span) else { return name }
        return String(decoding: scratch.prefix(count), as: UTF8.self)
    }
}
