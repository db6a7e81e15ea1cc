// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPrimitives

/// PBKDF2 with HMAC-SHA512 (RFC 8018).
package enum PBKDF2 {
    /// Fills `output` from a password and a salt.
    ///
    /// - Returns: false without a round, or for 2 GiB of output or more; the output must then not be used.
    package static func derive(
        password: borrowing Span<UInt8>,
        salt: borrowing Span<UInt8>,
        rounds: Int32,
        into output: inout MutableSpan<UInt8>
    ) -> Bool {
        guard rounds > 0, output.count <= Int(Int32.max) else { return false }
        // Every pointer is valid for its count while the spans are borrowed.
        unsafe output.withUnsafeMutableBufferPointer { output in
            unsafe password.withUnsafeBufferPointer { password in
                unsafe salt.withUnsafeBufferPointer { salt in
                    unsafe renclave_pbkdf2(
                        password.baseAddress, password.count, salt.baseAddress, salt.count, rounds, output.baseAddress,
                        output.count)
                }
            }
        }
        return true
    }
}
