// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import TextFormats

extension String {
    /// The text of a file, without its byte order mark. It copies the bytes, so it is not for the keys of members.
    ///
    /// - Returns: nil unless the file is in UTF-8, or in UTF-16 with a mark, and its text has no zero byte.
    package init?(savedFile bytes: [UInt8]) {
        self.init(bytes: bytes, encoding: SavedText.isUTF16(bytes.span) ? .utf16 : .utf8)
        if utf8.contains(0) { return nil }
    }
}
