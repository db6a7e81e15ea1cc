// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session

/// A file to which a child process writes its output.
final class LogFile {
    let descriptor: CInt
    private var position: off_t = 0

    init(_ path: String) throws(CommandFailure) {
        // The pointer to the path is valid during the call.
        descriptor = unsafe open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("The sandbox can't create \(path)", errno) }
    }

    deinit { close(descriptor) }

    /// The whole lines that were written since the last call.
    func newLines() -> [String] {
        var bytes = [UInt8](repeating: 0, count: max(0, lseek(descriptor, 0, SEEK_END) - position))
        // The array has room for all the bytes.
        let count = unsafe pread(descriptor, &bytes, bytes.count, position)
        guard let end = bytes.prefix(max(0, count)).lastIndex(of: UInt8(ascii: "\n")) else { return [] }
        position += end + 1
        return String(decoding: bytes[..<end], as: UTF8.self).split(separator: "\n").map(String.init)
    }
}
