// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats

/// A part of the audit log that a reading didn't get: a ``LogGap``, a ``LogOutage`` or an ``ArchivedPeriod``.
package protocol MissingPart: Sendable {
    /// The same in each reading that misses this part, however its sentence is worded.
    var id: GapID { get }
    /// For people.
    var sentence: String { get }
}

/// Names one missing part of the audit log, so that a person's consent covers no other.
package struct GapID: Hashable, Sendable, CustomStringConvertible {
    private static let byteCount = 8

    private let bytes: [UInt8]

    /// - Parameter facts: what tells the part from others of its kind.
    init(_ kind: String, _ facts: JSONValue...) {
        bytes = Array(SHA256.digest(JSONValue.array([.string(kind)] + facts).compact()).prefix(Self.byteCount))
    }

    private init?(word: Substring) {
        guard word.utf8.count == 2 * Self.byteCount, let bytes = Hex.decode(String(word)) else { return nil }
        self.bytes = bytes
    }

    /// 16 hexadecimal digits.
    package var description: String { Hex.encode(bytes) }

    /// The IDs among the words of a text, such as a list of them, or an error that has one.
    package static func all(in text: String) -> Set<GapID> {
        Set(text.split { !$0.isLetter && !$0.isNumber }.compactMap(GapID.init(word:)))
    }
}
