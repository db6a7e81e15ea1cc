// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import QuotedText

/// Identifies a file independently of its name.
struct FileIdentity: Equatable {
    private let device: dev_t
    private let inode: ino_t

    /// - Returns: nil if there is no file. Symbolic links are followed.
    init?(of path: String) {
        var status = stat()
        // The path is copied for the call, and the pointer to the structure is valid during it.
        guard unsafe stat(path, &status) == 0 else { return nil }
        device = status.st_dev
        inode = status.st_ino
    }
}

extension MemberFiles {
    /// Refuses to replace a device, a link, a pipe or a socket.
    ///
    /// - Throws: ``CommandFailure``. A missing file and a directory pass; a directory cannot be replaced anyway.
    package static func demandReplaceable(_ path: String) throws(CommandFailure) {
        var status = stat()
        // As above.
        guard unsafe lstat(path, &status) == 0 else { return }
        guard [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT) else {
            throw .failed("\(path.quoted) is not a regular file. Nothing was written. Choose a different path.")
        }
    }
}
