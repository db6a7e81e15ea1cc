// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory

/// Why a primitive failed. No case contains a value from the input.
package enum PrimitiveError: Error, Equatable, Sendable {
    /// Memory for a secret could not be allocated.
    case memory(SecretMemoryError)
    /// The random source failed its test.
    case entropyFailed
    /// A library ran out of memory, or an argument is not supported (lengths, costs).
    case failed
    /// Not within 1 to n − 1, where n is the order of P-256.
    case scalarOutOfRange
    /// Bytes that are not an uncompressed point on P-256.
    case badPoint
}
