// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// An open file descriptor. The caller closes it.
package struct FileDescriptor: Sendable {
    package let number: CInt

    package init(number: CInt) {
        self.number = number
    }

    /// Most files are small, and this module is not optimized, so it fills a new buffer byte by byte.
    private static let chunkBytes = 4096

    /// Reads to the end. The content may be a secret, so all temporary copies are erased.
    ///
    /// - Parameter limit: The most bytes to accept.
    /// - Throws: ``SecretInputError/tooLarge`` beyond the limit, ``SecretInputError/unreadable(_:)`` on an error.
    package func read(limit: Int) throws(SecretInputError) -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: min(limit + 1, Self.chunkBytes))
        defer { chunk.erase() }
        do throws(SecretInputError) {
            while bytes.count <= limit {
                let taken = try fill(&chunk)
                if taken == 0 { return bytes }
                bytes.appendErasing(chunk.span.extracting(0..<taken))
            }
        } catch {
            bytes.erase()
            throw error
        }
        bytes.erase()
        throw .tooLarge
    }

    /// Reads the available bytes. Waits until there is at least one.
    ///
    /// - Parameter chunk: a buffer of at least one byte, overwritten from its start.
    /// - Returns: how many bytes were read; 0 at the end.
    package func fill(_ chunk: inout [UInt8]) throws(SecretInputError) -> Int {
        while true {
            // The pointer to the array's memory is valid during the call.
            let taken = unsafe chunk.withUnsafeMutableBytes { unsafe Glibc.read(number, $0.baseAddress, $0.count) }
            if taken >= 0 { return taken }
            let code = errno
            if code != EINTR { throw .unreadable(code) }
        }
    }
}

extension [UInt8] {
    /// Overwrites the bytes with zeros. The compiler cannot optimize this away.
    ///
    /// Other owners of the same bytes keep theirs.
    package mutating func erase() {
        // The pointer to the array's memory is valid during the call.
        unsafe withUnsafeMutableBytes { bytes in
            guard let start = bytes.baseAddress else { return }
            unsafe explicit_bzero(start, bytes.count)
        }
    }

    /// Appends bytes. If the array has to move, its old memory is erased.
    mutating func appendErasing(_ more: borrowing Span<UInt8>) {
        if count + more.count > capacity {
            var larger: [UInt8] = []
            larger.reserveCapacity(Swift.max(2 * capacity, count + more.count))
            larger.append(contentsOf: self)
            erase()
            self = larger
        }
        // The pointer to the span's memory is valid during the call.
        unsafe more.withUnsafeBufferPointer { unsafe append(contentsOf: $0) }
    }
}
