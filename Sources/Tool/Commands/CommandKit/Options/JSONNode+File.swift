// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Session
import TextFormats

extension JSONNode {
    /// Reads the text of a file.
    ///
    /// - Parameter content: what it holds, for the error.
    package init(file text: [UInt8], _ content: String, name: String = "") throws(CommandFailure) {
        do {
            try self.init(parsing: text, name: name)
        } catch {
            throw .failed("The \(content) is not valid JSON: \(error.words(in: text.span)).")
        }
    }
}
