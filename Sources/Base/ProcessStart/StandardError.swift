// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Messages of a process that fails to start; all later messages go to the log.
package enum StandardError {
    /// Writes a text unchanged.
    package static func write(_ text: String) {
        var text = text
        text.withUTF8 { bytes in
            // If this fails, there is no way to report it.
            unsafe _ = Glibc.write(STDERR_FILENO, bytes.baseAddress, bytes.count)
        }
    }
}
