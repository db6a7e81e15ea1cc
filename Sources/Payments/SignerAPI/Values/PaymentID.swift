// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
import Primitives
import QuotedText
import TextFormats

/// A payment's id. Spellings that look the same are one id: white space at its ends doesn't count, and neither does
/// whether an accent is a character of its own.
package struct PaymentID: Sendable {
    private static let byteCounts = 1...128

    /// What the journal and the audit log get: trimmed, and in Unicode's form NFC.
    package let text: String
    private let given: String

    /// Takes any text. Only `init(_: JSONNode)` checks the limits.
    package init(_ given: String) {
        self.given = given
        text = Self.spelling(of: given.trimmed, as: .composed)
    }

    package init(_ node: JSONNode) throws {
        self.init(try node.short().string())
        let hasControls = given.unicodeScalars.contains { $0.properties.generalCategory == .control }
        guard Self.byteCounts.contains(text.utf8.count), !hasControls else {
            throw node.refusal(
                .outOfRange, "must be 1 to \(Self.byteCounts.upperBound) bytes long, with no control characters")
        }
    }

    /// What to look up in the journal, in this order. Earlier releases stored each id as it was given.
    package var spellings: [String] {
        var spellings = [given]
        for other in [text, Self.spelling(of: text, as: .decomposed)]
        where !spellings.contains(where: { $0.utf8.elementsEqual(other.utf8) }) {
            spellings.append(other)
        }
        return spellings
    }

    private static func spelling(of text: String, as form: UnicodeText.Form) -> String {
        let bytes = Array(text.utf8)
        guard bytes.contains(where: { $0 >= 0x80 }) else { return text }
        var scratch = [UInt8](repeating: 0, count: UnicodeText.scratchBytes(for: bytes.count))
        var span = scratch.mutableSpan
        guard let count = UnicodeText.normalize(bytes.span, as: form, into: &span) else { return text }
        return String(decoding: scratch.prefix(count), as: UTF8.self)
    }
}

extension String {
    /// PostgreSQL's `jsonb` can't store a null character, so a backend would never acknowledge an event that has one.
    package var withoutNulls: String {
        utf8.contains(0) ? String(decoding: utf8.filter { $0 != 0 }, as: UTF8.self) : self
    }
}
