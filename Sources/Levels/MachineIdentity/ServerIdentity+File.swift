// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CFileAccess
import Glibc
import SecretMemory

extension ServerIdentity {
    /// A file has about 800 bytes.
    private static let fileLimit = 4000

    /// Reads an identity from a file that no other user but root can read or write. It never creates one.
    ///
    /// Links are followed, because Kubernetes offers each secret through one. The checks apply to the opened file.
    package static func read(file path: String) throws(IdentityError) -> ServerIdentity {
        // The path is copied for the call. O_NONBLOCK, because opening a pipe would otherwise wait for a writer.
        let file = unsafe open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
        guard file >= 0 else { throw errno == ENOENT ? .missing : .unreadable(errno) }
        defer { close(file) }
        var status = stat()
        // The structure belongs to this function.
        guard unsafe fstat(file, &status) == 0 else { throw .unreadable(errno) }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .notAFile }
        guard status.st_size <= fileLimit else { throw .notAnIdentity }
        // The content comes first, so that NAME.machine, which is public, is not reported as a leaked secret.
        let text = try contents(of: file)
        let identity = try text.withBytes { text throws(IdentityError) in try ServerIdentity(text: text) }
        guard status.st_uid == geteuid() || status.st_uid == 0 else { throw .foreignOwner }
        guard isPrivate(file, status) else { throw .openToOthers }
        return identity
    }

    private static func isPrivate(_ file: CInt, _ status: stat) -> Bool {
        let permissionsOfOthers = status.st_mode & 0o077
        if permissionsOfOthers == 0 { return true }
        guard permissionsOfOthers == S_IRGRP, status.st_uid == 0 else { return false }
        // The mode of a credential of systemd shows the mask of its list. Kubernetes can give a secret only to a group,
        // but on a volume that is visible only in the containers that mount it.
        return renclave_acl_admits_only_this_user(file) || renclave_is_on_secret_volume(file)
    }

    private static func contents(of file: CInt) throws(IdentityError) -> SecretBytes {
        var text = try lockedBytes(fileLimit)
        var length = 0
        while true {
            let count = text.withMutableBytes { text in
                // The call is told how much room is left.
                unsafe text.withUnsafeMutableBytes {
                    unsafe Glibc.read(file, $0.baseAddress?.advanced(by: length), $0.count - length)
                }
            }
            guard count >= 0 else { throw .unreadable(errno) }
            if count == 0 { break }
            length += count
        }
        text.truncate(to: length)
        return text
    }
}
