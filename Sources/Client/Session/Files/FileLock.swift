// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// A lock that one process at a time can hold (flock(2)). It ends with the process.
package struct FileLock {
    private let number: CInt

    /// Waits for the lock.
    ///
    /// - Parameter path: the lock file, created if missing. It remains.
    init(_ path: String) throws(CommandFailure) {
        try self.init(opening: path, O_CREAT | O_RDWR | O_NOFOLLOW)
    }

    /// Waits for the lock of the directory that a file is in.
    package init(directoryOf path: String) throws(CommandFailure) {
        try self.init(opening: StagedFile.directory(of: path), O_RDONLY | O_DIRECTORY)
    }

    private init(opening path: String, _ flags: CInt) throws(CommandFailure) {
        // The path is copied for the call.
        number = unsafe open(path, flags | O_CLOEXEC, 0o600)
        guard number >= 0 else { throw .system("\(path) cannot be opened", errno) }
        while flock(number, LOCK_EX) != 0 {
            guard errno == EINTR else {
                let code = errno
                close(number)
                throw .system("\(path) cannot be locked", code)
            }
        }
    }

    /// Releases the lock. Do not use it afterwards.
    package func release() {
        close(number)
    }
}
