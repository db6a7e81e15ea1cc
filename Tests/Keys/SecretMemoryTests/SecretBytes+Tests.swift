// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import SecretMemory

extension SecretBytes {
    /// A copy of the content, which in a test is not really secret.
    borrowing func copied() -> [UInt8] {
        withBytes { bytes in bytes.indices.map { bytes[$0] } }
    }

    mutating func fill(_ byte: UInt8) {
        withMutableBytes { $0.update(repeating: byte) }
    }

    /// The address of the bytes, to read them after their owner is gone.
    borrowing func address() -> UInt {
        withBytes { bytes in unsafe bytes.withUnsafeBufferPointer { UInt(bitPattern: $0.baseAddress) } }
    }
}

/// Reads memory without an owner; the caller must know that it is mapped.
func bytes(at address: UInt, count: Int) -> [UInt8] {
    unsafe Array(UnsafeRawBufferPointer(start: UnsafeRawPointer(bitPattern: address), count: count))
}

/// Reads one byte at any address.
func touch(_ address: UInt) -> UInt8? {
    unsafe UnsafeRawPointer(bitPattern: address)?.load(as: UInt8.self)
}
