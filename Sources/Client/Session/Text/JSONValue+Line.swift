// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

extension JSONValue {
    /// The value as JSON on one line.
    package var line: String {
        String(decoding: compact(), as: UTF8.self)
    }
}

extension [UInt8] {
    /// Whether the text begins like a JSON object.
    package var beginsAsObject: Bool {
        dropFirst(SavedText.markLength(span)).first { !SavedText.isWhiteSpace($0) } == UInt8(ascii: "{")
    }
}
