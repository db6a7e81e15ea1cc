// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import CSodium

/// A mapping of locked memory: never swapped, excluded from core files, empty in child processes, with an inaccessible
/// page at each end.
///
/// Its owners divide it among themselves; it is zeroed when the last owner releases it.
@safe final class LockedRegion: @unchecked Sendable {
    // Sendable: the address never changes, and the owners decide who may access which bytes.
    let base: UnsafeMutablePointer<UInt8>
    let count: Int

    /// - Parameter count: bytes, rounded up to whole pages.
    /// - Throws: ``SecretMemoryError/notLocked(bytes:errno:)``.
    init(count: Int) throws(SecretMemoryError) {
        let page = renclave_page_bytes()
        let rounded = (count + page - 1) / page * page
        var address: UnsafeMutableRawPointer?
        // The pointer is written only if the call succeeds.
        let error = unsafe renclave_map_locked(rounded, &address)
        guard error == 0, let mapped = unsafe address else {
            throw .notLocked(bytes: rounded, errno: error)
        }
        unsafe base = mapped.bindMemory(to: UInt8.self, capacity: rounded)
        self.count = rounded
    }

    deinit {
        // `base` and `count` come from the mapping call.
        unsafe sodium_memzero(base, count)
        unsafe _ = renclave_unmap_locked(base, count)
    }
}
