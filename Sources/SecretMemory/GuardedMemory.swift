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

    private static let reserved = Mutex<[Block]>([])

    /// Allocates memory now for the next secrets of these lengths, which then need no system calls and cannot fail.
    ///
    /// - Throws: ``SecretMemoryError/notLocked(bytes:errno:)``.
    package static func reserve(_ counts: [Int]) throws(SecretMemoryError) {
        for count in counts {
            let block = try allocate(count)
            reserved.withLock { $0.append(block) }
        }
    }

    /// Zeroed memory, which the caller must give to `sodium_free`.
    static func take(_ count: Int) throws(SecretMemoryError) -> UnsafeMutablePointer<UInt8> {
        let found = reserved.withLock { blocks in blocks.firstIndex { $0.count == count }.map { blocks.remove(at: $0) }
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
