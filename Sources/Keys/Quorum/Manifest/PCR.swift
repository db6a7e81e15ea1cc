// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// The registers of a Nitro enclave (platform configuration registers), which are SHA-384 values.
package enum PCR {
    /// Bytes of a value.
    package static let byteCount = 48

    /// The value of a zero register after it was extended once by `data`.
    package static func extended(by data: [UInt8]) -> [UInt8] {
        SHA384.digest([UInt8](repeating: 0, count: byteCount) + data)
    }
}
