// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CSodium
import Synchronization

/// Locked memory for the secrets of requests, mapped once and divided into slots of three sizes.
///
/// A slot costs well under a microsecond; `sodium_malloc` costs 28 and does not report when locking failed. If the
/// arena is full, only the request that needs a slot fails.
package final class SecretArena: Sendable {
    /// The number and size of equal slots.
    package struct SlotClass: Sendable {
        package let bytes: Int
        package let slots: Int

        package init(bytes: Int, slots: Int) {
            self.bytes = bytes
            self.slots = slots
        }
    }

    /// For entropy, seeds and keys, for passphrases, and for phrases. Enough for all costly requests that may wait or
    /// run, and for the keys of the wallets that are kept.
    package static let standard = [
        SlotClass(bytes: 64, slots: 2048),
        SlotClass(bytes: 1024, slots: 320),
        SlotClass(bytes: 4096, slots: 64),
    ]

    private let classes: [SlotClass]
    private let starts: [Int]
    private let region: LockedRegion
    private let free: Mutex<[[Int]]>

    /// Maps and locks the whole arena.
    ///
    /// - Parameter classes: ordered by size, smallest first.
    /// - Throws: ``SecretMemoryError/notLocked(bytes:errno:)``.
    package init(_ classes: [SlotClass] = SecretArena.standard) throws(SecretMemoryError) {
        var starts: [Int] = []
        var total = 0
        for slotClass in classes {
            starts.append(total)
            total += slotClass.bytes * slotClass.slots
        }
        self.classes = classes
        self.starts = starts
        region = try LockedRegion(count: total)
        free = Mutex(classes.map { Array((0..<$0.slots).reversed()) })
    }

    /// Locked bytes.
    package var lockedBytes: Int { region.count }

    /// The number of slots in use.
    package var slotsLent: Int {
        free.withLock { free in zip(classes, free).reduce(0) { $0 + $1.0.slots - $1.1.count } }
    }

    /// Lends zeroed memory from the smallest class with a free slot.
    ///
    /// - Throws: ``SecretMemoryError/tooLarge``, ``SecretMemoryError/exhausted``.
    package func lend(count: Int) throws(SecretMemoryError) -> SecretBytes {
        guard let smallest = classes.firstIndex(where: { $0.bytes >= count }) else { throw .tooLarge }
        let found: (kind: Int, slot: Int)? = free.withLock { free in
            for kind in smallest..<free.count {
                if let slot = free[kind].popLast() { return (kind, slot) }
            }
            return nil
        }
        guard let found else { throw .exhausted }
        // Within the region: `slot` is below the class's number of slots.
        let base = unsafe region.base + starts[found.kind] + found.slot * classes[found.kind].bytes
        return unsafe SecretBytes(base: base, count: count, home: .slot(self, kind: found.kind, slot: found.slot))
    }

    func takeBack(kind: Int, slot: Int) {
        free.withLock { $0[kind].append(slot) }
    }
}
