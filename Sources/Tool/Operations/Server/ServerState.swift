// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Session

/// The file in which a server's enclave stores its state. The tool cannot read it.
package enum ServerState {
    /// Removes the file, unless an enclave uses it.
    ///
    /// - Returns: whether it existed.
    package static func erase(in directory: String) throws(CommandFailure) -> Bool {
        let path = Directory.path(of: "state", in: directory)
        // The path is copied for the calls.
        let number = unsafe open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        if number < 0, errno == ENOENT { return false }
        guard number >= 0 else { throw .system("\(path) cannot be opened", errno) }
        defer { close(number) }
        guard flock(number, LOCK_EX | LOCK_NB) == 0 else {
            throw .failed("An enclave is still using \(path), so it was not erased.", hint: "Stop that enclave first.")
        }
        guard unsafe unlink(path) == 0 else { throw .system("\(path) cannot be removed", errno) }
        StagedFile.syncDirectory(of: path)
        return true
    }
}
