// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A warning about input that is easy to overlook and leads to another wallet. The input itself is not changed.
package enum SeedHint {
    /// The warning, if there is a reason for one.
    ///
    /// - Parameters:
    ///   - origin: `seed_type` and `seed_data` of a derived phrase.
    ///   - isSpaced: whether the passphrase begins or ends with white space.
    package static func text(origin: (type: String, data: String)?, passphrase isSpaced: Bool) -> String? {
        let isSimple = { (text: String) in text.allBytes { (0x21...0x7E).contains($0) } }
        guard isSpaced || origin.map({ isSimple($0.type) && isSimple($0.data) }) == false else { return nil }
        let texts = origin.map { [("seed_type", $0.type), ("seed_data", $0.data)] } ?? []
        let spaced = texts.first { hasOuterSpace(Array($1.utf8).span) }?.0 ?? (isSpaced ? "passphrase" : nil)
        if let spaced { return "\(spaced) starts or ends with whitespace, which is treated as part of the value" }
        let hasCombining = { (text: String) in
            text.unicodeScalars.contains { $0.properties.canonicalCombiningClass != .notReordered }
        }
        guard let (name, _) = texts.first(where: { hasCombining($1) }) else { return nil }
        return "\(name) contains an accent as a separate character; sending the accented letter as a single character "
            + "produces a different phrase"
    }

    /// Whether a text begins or ends with ASCII white space, as text from a file often does.
    package static func hasOuterSpace(_ text: borrowing Span<UInt8>) -> Bool {
        SavedText.trimmed(text.indices, of: text) != text.indices
    }
}
