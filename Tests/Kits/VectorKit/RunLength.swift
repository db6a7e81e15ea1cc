// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation

/// How many cases a random test tries. `make test-long` runs the tests of all files that name this type.
package enum RunLength {
    /// `short` in `make test`.
    package static func of(short: Int, long: Int) -> Int {
        ProcessInfo.processInfo.environment["RENCLAVE_LONG"] == nil ? short : long
    }
}
