// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
package import Rules

extension SigningRules {
    /// Reads a document as the enclave does.
    package convenience init(_ bytes: [UInt8]) throws {
        try self.init(bytes, addresses: ChainAddresses())
    }
}
