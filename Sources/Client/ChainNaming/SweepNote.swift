// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The note by which the audit log shows a sweep's wallet, such as `deposit 42`.
///
/// A signer that watches deposits adds ` (credited)`, so that other signers learn to leave that seed type alone. Audit
/// logs have this mark, so it never changes.
package enum SweepNote {
    private static let mark = " (credited)"
    private static let mostBytes = 256

    /// nil unless it's short, printable ASCII.
    package static func label(type: String, data: String) -> String? {
        let label = "\(type) \(data)"
        let isPlain = !data.isEmpty && label.utf8.allSatisfy { (0x20...0x7E).contains($0) }
        return isPlain && label.utf8.count <= mostBytes ? label : nil
    }

    /// For a sweep of credited deposits.
    package static func credited(type: String, data: String) -> String {
        guard let label = label(type: type, data: data), label.utf8.count + mark.utf8.count <= mostBytes else {
            return word(ofType: type) + mark
        }
        return label + mark
    }

    /// The note without a watcher's mark.
    package static func label(in note: String) -> String {
        note.hasSuffix(mark) ? String(note.dropLast(mark.count)) : note
    }

    /// The ``word(ofType:)`` of a watcher's sweep; nil for any other note.
    package static func watchedWord(in note: String) -> String? { note.hasSuffix(mark) ? word(ofType: note) : nil }

    /// As much of a seed type as every note shows.
    package static func word(ofType type: String) -> String {
        String(decoding: type.utf8.prefix { (0x21...0x7E).contains($0) }.prefix(64), as: UTF8.self)
    }
}
