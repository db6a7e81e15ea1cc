// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory
package import Session
import TextFormats

/// How the passphrase of a key file becomes the bytes that encrypt the file.
///
/// New files use ``normalized``. The other forms open files of the first builds, which used the whole content of the
/// passphrase file except one line end. They open with the same passphrase file or with the typed passphrase.
package enum KeyPassphrase: CaseIterable, Sendable {
    /// The text in NFC, so that an accent may be typed as one character or as two.
    case normalized
    /// Everything that was given.
    case verbatim
    /// The text with a byte order mark before it.
    case marked
    /// The text in NFD, as macOS writes it.
    case decomposed

    /// The bytes for typed text or for the content of a file.
    ///
    /// - Returns: nil if an earlier case gives the same bytes.
    /// - Throws: ``SecretInputError``, also for a text that is not allowed as a new passphrase.
    package func bytes(of given: borrowing Span<UInt8>) throws(SecretInputError) -> SecretBytes? {
        let isPlain = given.indices.allSatisfy { given[$0] < 0x80 }
        switch self {
        case .normalized: return try Self.spelling(given.extracting(PassphraseText.range(in: given)))
        case .verbatim:
            if isPlain, (try? PassphraseText.range(in: given)) == 0..<Self.oldEnd(of: given) { return nil }
            return try SecretBytes(locking: given.extracting(0..<Self.oldEnd(of: given)))
        case .marked:
            guard SavedText.markLength(given) == 0 else { return nil }
            let (mark, end) = (SavedText.mark, Self.oldEnd(of: given))
            var bytes = try SecretBytes(lockedFor: mark.count + end)
            bytes.withMutableBytes {
                $0.copy(mark.span, at: 0)
                $0.copy(given.extracting(0..<end), at: mark.count)
            }
            return bytes
        case .decomposed:
            if isPlain { return nil }
            return try Self.spelling(given.extracting(PassphraseText.range(in: given)), as: .decomposed)
        }
    }

    /// A passphrase in a Unicode normalization form, by default the one for new files.
    package static func spelling(
        _ text: borrowing Span<UInt8>,
        as form: UnicodeText.Form = .composed
    ) throws(SecretInputError) -> SecretBytes {
        var bytes = try SecretBytes(lockedFor: UnicodeText.scratchBytes(for: text.count))
        guard let count = bytes.withMutableBytes({ UnicodeText.normalize(text, as: form, into: &$0) }) else {
            throw .notUTF8
        }
        bytes.truncate(to: count)
        return bytes
    }

    /// The end of a passphrase in the first builds: before one line feed, or before a carriage return and a line feed.
    private static func oldEnd(of given: borrowing Span<UInt8>) -> Int {
        guard given.count > 0, given[given.count - 1] == UInt8(ascii: "\n") else { return given.count }
        let end = given.count - 1
        return end > 0 && given[end - 1] == UInt8(ascii: "\r") ? end - 1 : end
    }
}
