// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Glibc
import Session
import Synchronization
import TextFormats

/// The folder in which a signer keeps the verified entries of one quorum's audit logs. It has the form of an archive,
/// so whatever reads one reads the other.
///
/// Its files decide what it has. ``Progress`` only saves reading the logs from their beginning.
package final class LogCopy: Sendable {
    /// The file `copy.json`.
    struct Progress {
        private static let format = VersionedFormat(noun: "log_copy", fields: ["position", "bytes", "checked_ms"])

        /// The copy has every entry that the logs had before it.
        var position = LogPosition()
        /// The size of all files at that point. If they're smaller now, the position is void.
        var byteCount = 0
        /// When the copy last had the enclave's latest entry, in milliseconds since 1970.
        var checkedAt: Int64?

        init() {}

        /// The beginning of all logs, if the file is missing or damaged.
        init(in folder: String) {
            guard let file = try? ReadableFile(Self.path(in: folder)) else { return }
            defer { file.close() }
            guard let bytes = try? file.descriptor.read(limit: 64 << 20), let json = try? JSONValue(parsing: bytes),
                (try? Self.format.check(json)) != nil,
                let stored = json.member("position").flatMap({ LogPosition($0) }),
                case .integer(let size) = json.member("bytes"), case .integer(let time) = json.member("checked_ms")
            else { return }
            position = stored
            byteCount = Int(clamping: size.magnitude)
            checkedAt = Int64(clamping: time.magnitude)
        }

        private static func path(in folder: String) -> String { Directory.path(of: "copy.json", in: folder) }

        func save(in folder: String) throws(CommandFailure) {
            let json = JSONValue.fields([
                Self.format.mark: .number(Self.format.version), "position": position.json, "bytes": .number(byteCount),
                "checked_ms": checkedAt.map { .number($0) },
            ])
            let bytes = Array("\(json.line)\n".utf8)
            try StagedFile(bytes.span, for: Self.path(in: folder), mode: 0o640).publish(replacing: true)
        }
    }

    /// Ends the name of each file, so that a reader knows that its log may have continued.
    package static let suffix = ".copy.jsonl"
    /// The variable that names the directory with the copies.
    package static let variable = "RENCLAVE_SIGNER_COPY"
    /// Begins the name of a copy's folder.
    package static let prefix = "audit-"

    /// Where it is.
    package let folder: String
    private let leastFreeBytes: Int64?
    /// By their paths. Only a file whose size has changed is read again.
    private let known = Mutex<[String: CopiedFile]>([:])

    /// - Parameter leastFreeBytes: what it leaves free; nil for ``reserve(onDiskOf:)``.
    package init(folder: String, leastFreeBytes: Int64? = nil) {
        self.folder = folder
        self.leastFreeBytes = leastFreeBytes
    }

    /// The name of a quorum's folder. Signers of several quorums can share a directory.
    package static func name(forKey fingerprint: [UInt8]) -> String { "\(prefix)\(Hex.encode(fingerprint).prefix(16))" }

    // MARK: Space

    /// What a copy leaves to the journal: a tenth of the disk, and at least twice the level of the journal's own alert.
    package static func reserve(onDiskOf bytes: Int64) -> Int64 { min(max(bytes / 10, 512 << 20), 4 << 30) }

    func requireRoom() throws(CommandFailure) {
        var status = statvfs()
        // The path is copied for the call.
        guard unsafe statvfs(folder, &status) == 0 else { throw .system("\(folder) cannot be read", errno) }
        guard status.f_blocks > 0 else { return }
        let reserve = leastFreeBytes ?? Self.reserve(onDiskOf: Int64(clamping: status.f_blocks &* status.f_frsize))
        guard Int64(clamping: status.f_bavail &* status.f_frsize) <= reserve else { return }
        throw .failed(
            "Copying has stopped, because the disk of \(folder) has less than \(reserve >> 20) MiB free.",
            hint: "Free up space. The signer then catches up by itself.")
    }

    // MARK: Files

    var paths: [String] {
        Directory.files(in: folder).filter { $0.hasSuffix(Self.suffix) && !$0.hasPrefix(".") }
            .map { Directory.path(of: $0, in: folder) }
    }

    /// Locks the folder until the writer is closed.
    ///
    /// - Returns: nil while another writer has it, in this process or another.
    package func openWriter() throws -> LogCopyWriter? {
        try Directory.make(folder)
        try requireRoom()
        let lock = try StoredLog.opened(folder)
        do {
            guard flock(lock.descriptor.number, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
                lock.close()
                return nil
            }
            return LogCopyWriter(of: self, files: try paths.compactMap(repaired), lock: lock)
        } catch {
            lock.close()
            throw error
        }
    }

    /// A damaged file gets a name that readers skip, so that its entries are copied again.
    private func repaired(_ path: String) throws -> CopiedFile? {
        let size = try CopiedFile.size(at: path)
        if let file = known.withLock({ $0[path] }), file.size == size { return file }
        guard let file = try CopiedFile(at: path) else {
            let aside = Directory.path(of: ".damaged-\(UInt64.random(in: .min ... .max))", in: folder)
            guard StagedFile.move(path, toFree: aside) else {
                throw CommandFailure.system("\(path) is damaged, and cannot be moved", errno)
            }
            return nil
        }
        if file.size < size { try file.removeTornEnd() }
        return file
    }

    func remember(_ files: [CopiedFile]) {
        let byPath = Dictionary(files.map { ($0.path, $0) }) { first, _ in first }
        known.withLock { $0 = byPath }
    }

    // MARK: Rules and changes

    func add(_ uploads: [Upload]) throws {
        try Directory.make(folder)
        for upload in uploads {
            try requireRoom()
            try LogCompanions.save([upload], in: folder)
        }
    }

    func add(rules line: [UInt8]) throws {
        try requireRoom()
        try LogCompanions.save(rules: line, in: folder)
    }
}
