// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import SecretMemory

/// A file opened for reading.
package struct ReadableFile {
    package let descriptor: FileDescriptor

    package init(_ path: String) throws(SecretInputError) {
        // The path is copied for the call.
        let number = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY)
        guard number >= 0 else { throw .unreadable(errno) }
        descriptor = FileDescriptor(number: number)
    }

    /// Closes it. Don't use it afterwards.
    package func close() {
        _ = Glibc.close(descriptor.number)
    }
}

extension FileDescriptor {
    /// Reads to the end, into locked memory only.
    ///
    /// - Parameter limit: The most bytes to accept.
    package func readSecret(limit: Int) throws(SecretInputError) -> SecretBytes {
        var secret = try SecretBytes(lockedFor: limit + 1)
        var count = 0
        while count <= limit {
            let start = count
            let taken = secret.withMutableBytes { span in
                // The pointer stays inside the span, because `start` is below its count.
                unsafe span.withUnsafeMutableBytes { bytes in
                    unsafe Glibc.read(number, bytes.baseAddress.map { unsafe $0 + start }, bytes.count - start)
                }
            }
            if taken == 0 {
                secret.truncate(to: count)
                return secret
            }
            if taken > 0 {
                count += taken
            } else if errno != EINTR {
                throw .unreadable(errno)
            }
        }
        throw .tooLarge
    }
}

extension SecretBytes {
    /// Zeroed locked memory for a secret of `count` bytes, or for one byte if that is zero.
    package init(lockedFor count: Int) throws(SecretInputError) {
        do {
            try self.init(guardedCount: max(count, 1))
        } catch {
            throw .unreadable(ENOMEM)
        }
    }

    /// A copy in locked memory.
    package init(locking bytes: borrowing Span<UInt8>) throws(SecretInputError) {
        try self.init(lockedFor: bytes.count)
        withMutableBytes { $0.copy(bytes, at: 0) }
        truncate(to: bytes.count)
    }
}
