// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// The tool's file writer. A file gets its name only when it's complete and on the disk.
///
/// It has no name at all until it is published, so nothing remains if the process ends before. On file systems without
/// unnamed files it has a temporary name in the same directory, which is removed with this object.
package final class StagedFile {
    private static let bufferBytes = 1 << 16

    /// Its final path.
    package let path: String
    private let number: CInt
    /// nil if the file has no temporary name.
    private var temporaryPath: String?
    private var buffer: [UInt8] = []
    private var isOnDisk = false

    /// Starts an empty file, to be written piece by piece.
    ///
    /// - Parameters:
    ///   - mode: the permissions, from which the umask is removed.
    ///   - unnamed: false forces a temporary name, as on a file system without unnamed files.
    package init(for path: String, mode: UInt32, unnamed: Bool = true) throws(CommandFailure) {
        let opened = try Self.open(for: path, mode: mode, unnamed: unnamed)
        self.path = path
        number = opened.number
        temporaryPath = opened.temporaryPath
    }

    /// Writes a whole file to the disk. The contents aren't copied in memory, so they may be a secret.
    package convenience init(
        _ contents: borrowing Span<UInt8>,
        for path: String,
        mode: UInt32,
        unnamed: Bool = true
    ) throws(CommandFailure) {
        try self.init(for: path, mode: mode, unnamed: unnamed)
        guard Self.write(contents, to: number) else { throw writeFailure }
        try finish()
    }

    /// For a library that can only write to a path. `fill` gets the path of an empty file.
    package convenience init(for path: String, mode: UInt32, filledBy fill: (String) throws -> Void) throws {
        try self.init(for: path, mode: mode, unnamed: false)
        if let temporaryPath { try fill(temporaryPath) }
        try finish()
    }

    deinit {
        close(number)
        if let temporaryPath { unsafe unlink(temporaryPath) }
    }

    /// Appends a text that isn't secret.
    package func write(_ text: String) throws(CommandFailure) { try write(bytes: text.utf8) }

    /// Appends bytes that aren't secret.
    package func write(bytes: some Sequence<UInt8>) throws(CommandFailure) {
        isOnDisk = false
        buffer += bytes
        if buffer.count >= Self.bufferBytes { try flush() }
    }

    /// Writes everything to the disk. Publishing does that too, but by then another file may have been replaced.
    package func finish() throws(CommandFailure) {
        guard !isOnDisk else { return }
        try flush()
        guard fsync(number) == 0 else { throw writeFailure }
        isOnDisk = true
    }

    private func flush() throws(CommandFailure) {
        let bytes = exchange(&buffer, with: [])
        guard Self.write(bytes.span, to: number) else { throw writeFailure }
    }

    private var writeFailure: CommandFailure { .system("\(path) cannot be written", errno) }

    /// Sets its owner, and its permissions whatever the umask is. The group stays.
    package func give(to owner: UInt32, mode: UInt32) throws(CommandFailure) {
        guard fchmod(number, mode) == 0, fchown(number, owner, gid_t.max) == 0 else {
            throw .system("Couldn't set the owner and permissions of \(path)", errno)
        }
    }

    /// Gives the file its name.
    ///
    /// - Parameters:
    ///   - replacing: whether to replace an existing file, in one step. The caller must know that it's an earlier
    ///     version of this output, from reading it or from ``ExistingFile``.
    ///   - conflict: the error for a path whose file is not replaced.
    /// - Throws: ``CommandFailure``, also if the name belongs to something other than a regular file.
    package func publish(
        replacing: Bool,
        conflict: (String) -> CommandFailure = {
            .failed("\($0) already exists. Nothing was written.", hint: "Choose another name.")
        }
    ) throws(CommandFailure) {
        try finish()
        if replacing { try MemberFiles.demandReplaceable(path) }
        let isPublished = replacing ? replace() : addName()
        guard isPublished else {
            let code = errno
            guard code == EEXIST, !replacing else { throw .system("\(path) cannot be written", code) }
            throw conflict(path)
        }
        Self.syncDirectory(of: path)
    }

    /// Whether another path leads to the same place, however it is spelled.
    package func isPlaced(at other: String) -> Bool {
        guard Self.name(of: path).elementsEqual(Self.name(of: other)) else { return false }
        let (own, directory) = (Self.directory(of: path), Self.directory(of: other))
        return own.utf8.elementsEqual(directory.utf8)
            || FileIdentity(of: own).map { $0 == FileIdentity(of: directory) } ?? false
    }

    private func addName() -> Bool {
        guard let temporaryPath else { return link(as: path) }
        // The paths are copied for the calls.
        if unsafe Glibc.link(temporaryPath, path) == 0 {
            unsafe unlink(temporaryPath)
        } else {
            // Some file systems, as on USB sticks, have no hard links.
            guard errno == EPERM || errno == EOPNOTSUPP, Self.move(temporaryPath, toFree: path) else { return false }
        }
        self.temporaryPath = nil
        return true
    }

    /// Reserves the new name with an empty file, which fails if the name is taken. Then it renames the file to it.
    package static func move(_ old: String, toFree path: String) -> Bool {
        let claimed = unsafe Glibc.open(path, O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY | O_CLOEXEC, 0o600)
        guard claimed >= 0 else { return false }
        close(claimed)
        if unsafe rename(old, path) == 0 { return true }
        let code = errno
        unsafe unlink(path)
        errno = code
        return false
    }

    private func replace() -> Bool {
        if temporaryPath == nil {
            // Only a file that has a name can replace an existing one.
            let name = Self.temporaryPath(for: path)
            guard link(as: name) else { return false }
            temporaryPath = name
        }
        guard let name = temporaryPath, unsafe rename(name, path) == 0 else { return false }
        temporaryPath = nil
        return true
    }

    /// Gives the unnamed file a name (open(2), under `O_TMPFILE`).
    private func link(as name: String) -> Bool {
        unsafe linkat(AT_FDCWD, "/proc/self/fd/\(number)", AT_FDCWD, name, AT_SYMLINK_FOLLOW) == 0
    }
}

// MARK: - Opening and writing

extension StagedFile {
    /// `O_TMPFILE` of fcntl.h. Swift does not import this macro.
    private static let withoutName = 0o20000000 | O_DIRECTORY

    private static func open(
        for path: String,
        mode: UInt32,
        unnamed: Bool
    ) throws(CommandFailure) -> (number: CInt, temporaryPath: String?) {
        // The paths are copied for the calls.
        if unnamed {
            let number = unsafe Glibc.open(directory(of: path), withoutName | O_RDWR | O_CLOEXEC, mode)
            if number >= 0, isLinkable(number) { return (number, nil) }
            if number >= 0 { close(number) }
        }
        let name = temporaryPath(for: path)
        let number = unsafe Glibc.open(name, O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY | O_CLOEXEC, mode)
        guard number >= 0 else { throw .system("\(path) cannot be written", errno) }
        return (number, name)
    }

    /// Whether /proc has the link that is needed to name the file.
    private static func isLinkable(_ number: CInt) -> Bool {
        unsafe access("/proc/self/fd/\(number)", F_OK) == 0
    }

    private static func write(_ contents: borrowing Span<UInt8>, to number: CInt) -> Bool {
        var written = 0
        while written < contents.count {
            // The pointer stays inside the span, because `written` is below its count.
            let count = unsafe contents.withUnsafeBytes { bytes in
                unsafe Glibc.write(number, bytes.baseAddress.map { unsafe $0 + written }, bytes.count - written)
            }
            if count > 0 {
                written += count
            } else if count == 0 || errno != EINTR {
                return false
            }
        }
        return true
    }

    /// A random, unused name in the same directory.
    private static func temporaryPath(for path: String) -> String {
        "\(directory(of: path))/.renclave-\(String(UInt64.random(in: .min ... .max), radix: 36))"
    }

    /// The directory that a path is in.
    package static func directory(of path: String) -> String {
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// The part after the last slash.
    private static func name(of path: String) -> Substring.UTF8View {
        let slash = path.utf8.lastIndex(of: UInt8(ascii: "/"))
        return path[(slash.map { path.utf8.index(after: $0) } ?? path.startIndex)...].utf8
    }

    /// Writes the new name to the disk. If that fails, the system does it later.
    package static func syncDirectory(of path: String) {
        let number = unsafe Glibc.open(directory(of: path), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard number >= 0 else { return }
        _ = fsync(number)
        close(number)
    }
}
