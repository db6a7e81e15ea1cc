// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import ProcessStart

/// The bytes of a state. Tests put a disk here that tears its writes.
package protocol StateDisk: Sendable {
    /// Whether it was shorter than a state at the start.
    var wasCut: Bool { get }
    /// Reads bytes; nil if the disk fails.
    func read(_ count: Int, at offset: Int) -> [UInt8]?
    /// Writes bytes, and returns when they would outlast a power cut.
    func write(_ bytes: [UInt8], at offset: Int) throws(WriteFailure)
}

/// Why a state was not written.
package struct WriteFailure: Error, Equatable {
    let cause: String
    var wayOut = "free up space in STATE_DIRECTORY, or repair the disk"
}

/// The file `state`, open and locked for the life of the process. The sandbox permits nothing but `lseek` and `write`
/// on it, so it has a fixed length, and is never replaced. Only one thread uses it at a time.
package final class StateFile: StateDisk {
    /// Why the file cannot be used.
    package enum Failure: Error, Equatable {
        case noDirectory(SystemError)
        case directoryOpenToOthers
        case notOpened(SystemError)
        case notPrivate
        case inUse

        /// Completes a sentence about the directory.
        package var words: String {
            switch self {
            case .noDirectory(let error): "cannot be opened: \(error); create it for the enclave's user"
            case .directoryOpenToOthers:
                "is writable by another user; make the enclave's user its owner, and run chmod 700 on it"
            case .notOpened(let error):
                """
                doesn't contain a "state" file that the enclave can write to: \(error); check the owner and the \
                free disk space
                """
            case .notPrivate:
                #"contains "state", which must be a regular file that only the enclave's user can write to"#
            case .inUse: "is in use by another enclave; stop that one, or give each its own directory"
            }
        }
    }

    /// Taken at the start for each copy, so that a disk that fills up does not stop a state of a usual size.
    private static let reservedBytes = 256 << 10

    private let descriptor: Int32
    package let wasCut: Bool

    /// Opens or creates the file.
    package init(in path: String) throws(Failure) {
        // The paths are copied for the calls.
        let directory = unsafe open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { throw .noDirectory(SystemError(errno)) }
        defer { close(directory) }
        guard Self.statusIfPrivate(directory) != nil else { throw .directoryOpenToOthers }
        let flags = O_RDWR | O_DSYNC | O_NOFOLLOW | O_CLOEXEC
        let created = unsafe openat(directory, "state", flags | O_CREAT | O_EXCL, 0o600)
        let isNew = created >= 0
        guard isNew || errno == EEXIST else { throw .notOpened(SystemError(errno)) }
        let descriptor = unsafe isNew ? created : openat(directory, "state", flags)
        guard descriptor >= 0 else { throw .notOpened(SystemError(errno)) }
        do {
            wasCut = try Self.prepare(descriptor, in: directory) < StateRecords.totalBytes && !isNew
        } catch {
            close(descriptor)
            throw error
        }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// - Returns: the length that the file had.
    private static func prepare(_ descriptor: Int32, in directory: Int32) throws(Failure) -> Int {
        guard let status = statusIfPrivate(descriptor), status.st_mode & S_IFMT == S_IFREG else { throw .notPrivate }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw errno == EWOULDBLOCK ? .inUse : .notOpened(SystemError(errno))
        }
        // Under a limit on the size of files, a write must fail instead of ending the process.
        signal(SIGXFSZ, SIG_IGN)
        if status.st_size < StateRecords.totalBytes, ftruncate(descriptor, StateRecords.totalBytes) != 0 {
            throw .notOpened(SystemError(errno))
        }
        for offset in stride(from: 0, to: StateRecords.totalBytes, by: StateRecords.copyBytes) {
            // Without room, the enclave still starts, and the first write tells.
            _ = posix_fallocate(descriptor, offset, reservedBytes)
        }
        guard fsync(descriptor) == 0, fsync(directory) == 0 else { throw .notOpened(SystemError(errno)) }
        return status.st_size
    }

    /// nil if anyone but this user and root can write.
    private static func statusIfPrivate(_ descriptor: Int32) -> stat? {
        var status = stat()
        // The structure belongs to this function.
        guard unsafe fstat(descriptor, &status) == 0 else { return nil }
        return [geteuid(), 0].contains(status.st_uid) && status.st_mode & 0o022 == 0 ? status : nil
    }

    package func read(_ count: Int, at offset: Int) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: count)
        // The array is as long as the call is told.
        guard lseek(descriptor, offset, SEEK_SET) == offset, unsafe Glibc.read(descriptor, &bytes, count) == count
        else { return nil }
        return bytes
    }

    package func write(_ bytes: [UInt8], at offset: Int) throws(WriteFailure) {
        guard lseek(descriptor, offset, SEEK_SET) == offset else { throw WriteFailure(cause: "\(SystemError(errno))") }
        var rest = bytes
        while !rest.isEmpty {
            // The array is as long as the call is told.
            let count = unsafe Glibc.write(descriptor, rest, rest.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw WriteFailure(cause: "\(SystemError(errno))") }
            rest.removeFirst(count)
        }
    }
}
