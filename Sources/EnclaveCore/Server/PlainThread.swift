// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux

/// Starts plain threads. The enclave blocks in reads and long work, which must never happen on Swift's concurrency
/// pool.
package enum PlainThread {
    /// The thread could not be created (errno).
    package struct StartError: Error {
        let errno: Int32
    }

    /// Enough for all code that runs on it; the enclave never recurses over input.
    private static let stackBytes = 512 * 1024

    /// Runs `body` on a new thread with all signals blocked.
    ///
    /// - Parameter name: at most 15 bytes; shown by `ps -L`.
    package static func start(_ name: String, _ body: @escaping @Sendable () -> Void) throws(StartError) {
        final class Box {
            let body: @Sendable () -> Void
            init(_ body: @escaping @Sendable () -> Void) { self.body = body }
        }
        let box = unsafe Unmanaged.passRetained(Box(body))
        // The new thread takes over the box; if it was not created, the box is released here.
        let error = unsafe renclave_start_thread(
            name,
            stackBytes,
            { context in
                guard let context = unsafe context else { return }
                unsafe Unmanaged<Box>.fromOpaque(context).takeRetainedValue().body()
            },
            box.toOpaque()
        )
        guard error == 0 else {
            unsafe box.release()
            throw StartError(errno: error)
        }
    }
}
