// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Wallets

extension ExtendedKey {
    /// Signs a digest with ECDSA.
    func signAsDER(_ digest: [UInt8]) throws -> [UInt8] { try sign(digest).asDER }
}

extension [UInt8] {
    /// The r and s of a signature as a sequence of two signed integers (BIP66).
    var asDER: [UInt8] {
        let integers = [0..<32, 32..<64].flatMap { half -> [UInt8] in
            let bytes = Amount(bytes: Array(self[half])).bytes
            return [0x02] + (bytes.first ?? 0x80 >= 0x80 ? [0] + bytes : bytes).sized
        }
        return [0x30] + integers.sized
    }
}
