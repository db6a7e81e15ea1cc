// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Session

/// A file that is written piece by piece, and replaces an earlier one only when it is whole. Paths are copied for the
/// calls, and buffers are valid during them.
package final class OutputFile {
    private static let bufferBytes = 1 << 16

    private let path: String
    private let draft: String
    private let descriptor: Int32
    private var buffer: [UInt8] = []

    package init(_ path: String) throws(CommandFailure) {
        self.path = path
        draft = "\(path).\(getpid()).partial"
        descriptor = unsafe open(draft, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("\(path) cannot be written", errno) }
    }

    deinit {
        close(descriptor)
        unsafe unlink(draft)
    }

    /// Appends a text.
    package func write(_ text: String) throws(CommandFailure) { try write(bytes: text.utf8) }

    /// Appends bytes.
    package func write(bytes: some Sequence<UInt8>) throws(CommandFailure) {
        buffer += bytes
        if buffer.count >= Self.bufferBytes { try flush() }
    }

    /// Gives the file its name.
    package func publish() throws(CommandFailure) {
        try flush()
        guard fsync(descriptor) == 0, unsafe rename(draft, path) == 0 else {
            throw .system("\(path) cannot be written", errno)
        }
    }

    private func flush() throws(CommandFailure) {
        while !buffer.isEmpty {
            let count = unsafe Glibc.write(descriptor, buffer, buffer.count)
            guard count > 0 || errno == EINTR else { throw .system("\(path) cannot be written", errno) }
            buffer.removeFirst(max(0, count))
        }
    }
}
