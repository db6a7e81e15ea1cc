// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSodium

/// The only owner of secret bytes: locked memory that cannot be copied, printed, encoded or compared with `==`, and
/// that is zeroed when its owner releases it.
///
/// Bytes are lent through closures and must not leave them. There are two kinds of memory: slots of a ``SecretArena``
/// for the secrets of one request, and guarded allocations for long-lived keys.
@safe package struct SecretBytes: ~Copyable, @unchecked Sendable {
    enum Home {
        case guarded
        case slot(SecretArena, kind: Int, slot: Int)
    }

    // Sendable: there is one owner, and while a span is lent, that owner cannot be used otherwise.
    private let base: UnsafeMutablePointer<UInt8>
    private let home: Home

    /// Length in bytes.
    package private(set) var count: Int

    /// Takes zeroed memory between guard pages, for a long-lived secret.
    ///
    /// - Throws: ``SecretMemoryError/notLocked(bytes:errno:)``, also where libsodium would continue with unlocked
    ///   memory.
    package init(guardedCount count: Int) throws(SecretMemoryError) {
        unsafe base = try GuardedMemory.take(count)
        home = .guarded
        self.count = count
    }

    @unsafe init(base: UnsafeMutablePointer<UInt8>, count: Int, home: Home) {
        unsafe self.base = unsafe base
        self.home = home
        self.count = count
    }

    deinit {
        switch home {
        case .guarded:
            unsafe GuardedMemory.release(base, count: count)
        case .slot(let arena, let kind, let slot):
            unsafe sodium_memzero(base, count)
            arena.takeBack(kind: kind, slot: slot)
        }
    }

    /// Lends the bytes for reading.
    package borrowing func withBytes<Result: ~Copyable, Failure: Error>(
        _ body: (borrowing Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        // The span cannot outlive this borrow of the owner.
        try body(unsafe Span(_unsafeStart: UnsafePointer(base), count: count))
    }

    /// Lends the bytes for writing.
    package mutating func withMutableBytes<Result: ~Copyable, Failure: Error>(
        _ body: (inout MutableSpan<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        var span = unsafe MutableSpan(_unsafeStart: base, count: count)
        return try body(&span)
    }

    /// Keeps the first `count` bytes and zeroes the others.
    package mutating func truncate(to count: Int) {
        guard count >= 0, count < self.count else { return }
        unsafe sodium_memzero(base + count, self.count - count)
        self.count = count
    }
}
