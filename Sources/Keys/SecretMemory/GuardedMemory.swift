// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSodium
import Synchronization

/// Locked allocations between guard pages, each for one secret. None is used twice.
package enum GuardedMemory {
    @safe private struct Block: @unchecked Sendable {
        // Sendable: it is only passed on, to its one owner.
        let base: UnsafeMutablePointer<UInt8>
        let count: Int
    }

    private struct Stock {
        var reserved: [Block] = []
        /// Zeroed blocks that wait to be unmapped.
        var released: [Block] = []
        /// Calls of ``unmapping(after:)`` that are running.
        var delays = 0
    }

    private static let stock = Mutex(Stock())

    /// Allocates memory now for the next secrets of these lengths, which then need no system calls and cannot fail.
    ///
    /// - Throws: ``SecretMemoryError/notLocked(bytes:errno:)``.
    package static func reserve(_ counts: [Int]) throws(SecretMemoryError) {
        for count in counts {
            let block = try allocate(count)
            stock.withLock { $0.reserved.append(block) }
        }
    }

    /// Runs urgent work. Secrets that any thread releases meanwhile are zeroed at once, but up to four small ones are
    /// unmapped only afterwards, because that takes as long as a signature.
    package static func unmapping(after work: () -> Void) {
        stock.withLock { $0.delays += 1 }
        work()
        let released = stock.withLock { stock in
            stock.delays -= 1
            return exchange(&stock.released, with: [])
        }
        for block in released { unsafe sodium_free(block.base) }
    }

    /// Zeroes, unlocks and unmaps memory from ``take(_:)``.
    static func release(_ base: UnsafeMutablePointer<UInt8>, count: Int) {
        unsafe sodium_memzero(base, count)
        let block = unsafe Block(base: base, count: count)
        let isDelayed = stock.withLock { stock in
            // Without a bound, refused requests could use up the memory that may be locked.
            guard stock.delays > 0, stock.released.count < 4, count <= 1024 else { return false }
            stock.released.append(block)
            return true
        }
        if !isDelayed { unsafe sodium_free(base) }
    }

    /// Zeroed memory, which the caller must release.
    static func take(_ count: Int) throws(SecretMemoryError) -> UnsafeMutablePointer<UInt8> {
        let found = stock.withLock { stock in
            stock.reserved.firstIndex { $0.count == count }.map { stock.reserved.remove(at: $0) }
        }
        if let found { return unsafe found.base }
        return unsafe try allocate(count).base
    }

    private static func allocate(_ count: Int) throws(SecretMemoryError) -> Block {
        // sodium_malloc returns memory even if it could not lock it; locking again shows whether it is locked.
        guard sodium_init() >= 0, let memory = unsafe sodium_malloc(count) else {
            throw .notLocked(bytes: count, errno: 0)
        }
        guard unsafe sodium_mlock(memory, count) == 0 else {
            unsafe sodium_free(memory)
            throw .notLocked(bytes: count, errno: 0)
        }
        unsafe sodium_memzero(memory, count)
        return unsafe Block(base: memory.bindMemory(to: UInt8.self, capacity: count), count: count)
    }
}
