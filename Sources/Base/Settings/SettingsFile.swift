// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import TextFormats

/// Why the settings file as a whole cannot be used.
package enum SettingsFileFault: Error, Equatable {
    /// A system call failed with this `errno`.
    case failed(errno: Int32)
    case notRegularFile
    case tooLarge
    case notText(SavedText.Fault)
}

extension SettingsFileFault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .failed(ENOENT): "the file doesn't exist"
        case .failed(EACCES): "this user doesn't have permission to read the file"
        case .failed(let errno): "reading the file failed with errno \(errno)"
        case .notRegularFile: "it is not a regular file"
        case .tooLarge: "the file is larger than \(SettingsFile.maximumBytes) bytes"
        case .notText(let fault): fault.words
        }
    }
}

/// Reads the bytes of a settings file.
enum SettingsFile {
    static let maximumBytes = 64 * 1024

    /// The lines of a file, without their line ends.
    static func lines(of bytes: [UInt8]) throws(SettingsFileFault) -> [String] {
        do {
            return try SavedText.lines(of: bytes.span).map { String(decoding: bytes[$0], as: UTF8.self) }
        } catch {
            throw .notText(error)
        }
    }

    /// The content of the file at `path`.
    static func bytes(at path: String) throws(SettingsFileFault) -> [UInt8] {
        // O_NONBLOCK: opening a named pipe must not wait for a writer. Unsafe: C calls; the pointers here and below are
        // to values that outlive the call.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { throw .failed(errno: errno) }
        defer { close(descriptor) }
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { throw .failed(errno: errno) }
        guard status.st_mode & S_IFMT == S_IFREG else { throw .notRegularFile }
        return try contents(of: descriptor)
    }

    /// Reads to the end instead of trusting the size from `fstat`, because the file may grow meanwhile.
    private static func contents(of descriptor: Int32) throws(SettingsFileFault) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: maximumBytes + 1)
        var filled = 0
        while filled < bytes.count {
            // Unsafe: `filled` is less than the buffer's count, and no more is read than is left.
            let count = unsafe bytes.withUnsafeMutableBytes { buffer in
                unsafe read(descriptor, buffer.baseAddress?.advanced(by: filled), buffer.count - filled)
            }
            if count < 0 && errno == EINTR { continue }
            guard count >= 0 else { throw .failed(errno: errno) }
            if count == 0 { return Array(bytes[..<filled]) }
            filled += count
        }
        throw .tooLarge
    }
}
