// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// A file descriptor for log lines. It drops lines that it cannot write at once.
///
/// A pipe or socket does not block, because a slow or dead reader of the log must not stop the process. A terminal or
/// file is used unchanged.
final class LogDescriptor: Sendable {
    /// Negative if the given descriptor was not open: a file that is later opened with this number is not the log.
    private let descriptor: Int32
    private let isOwned: Bool

    /// Uses a descriptor, which must stay open. Makes the process ignore SIGPIPE, because a write to a pipe without a
    /// reader would end it.
    init(_ given: Int32) {
        signal(SIGPIPE, SIG_IGN)
        var status = stat()
        // Unsafe: C calls; the pointers here and below are to values that outlive the call.
        guard unsafe fstat(given, &status) == 0 else {
            descriptor = -1
            isOwned = false
            return
        }
        guard [S_IFIFO, S_IFSOCK].contains(status.st_mode & S_IFMT) else {
            descriptor = given
            isOwned = false
            return
        }
        // Blocking is a property of the open file description, which other processes may share. A pipe can be reopened
        // for this process alone, if this user is permitted to; a socket cannot.
        let own = unsafe open("/proc/self/fd/\(given)", O_WRONLY | O_NONBLOCK | O_CLOEXEC)
        isOwned = own >= 0
        descriptor = isOwned ? own : given
        if !isOwned {
            _ = fcntl(given, F_SETFL, fcntl(given, F_GETFL) | O_NONBLOCK)
        }
    }

    deinit {
        if isOwned { close(descriptor) }
    }

    /// Writes whole lines in one call. If that fails, they are lost, because the log must not stop the process.
    func write(_ lines: [UInt8]) {
        guard descriptor >= 0 else { return }
        // Unsafe: pointer and count belong to one buffer.
        unsafe lines.withUnsafeBytes { bytes in
            var result: Int
            repeat {
                result = unsafe Glibc.write(descriptor, bytes.baseAddress, bytes.count)
            } while result < 0 && errno == EINTR
        }
    }
}
