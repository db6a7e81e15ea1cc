// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Glibc
import QuotedText
import Session
import TextFormats

/// A file of an audit log on this machine. All pointers are valid during the calls.
package struct StoredLog: Comparable {
    package let path: String
    /// The time that its first line claims, in milliseconds since 1970.
    let beginsAt: Int64

    /// The files in a folder that begin with an entry, the oldest first.
    package static func all(in folder: String, prefix: String = "") throws -> [StoredLog] {
        let paths = Directory.files(in: folder).filter { $0.hasPrefix(prefix) && !$0.hasPrefix(".") }
            .map { Directory.path(of: $0, in: folder) }
        return try paths.filter { MemberFiles.isRegular($0) }.compactMap { path in
            let file = try opened(path)
            defer { file.close() }
            return try EntryHead(piece(of: file, path)[...]).map { StoredLog(path: path, beginsAt: $0.time) }
        }.sorted()
    }

    /// The paths of the logs in an archive or a signer's copy, the oldest first. It fails if there are none.
    package static func files(in folder: String) throws -> [String] {
        let logs = try all(in: folder) + all(in: Directory.path(of: LogArchive.copiesFolder, in: folder))
        guard !logs.isEmpty else { throw CommandFailure.failed("No audit log files were found in \(folder.quoted).") }
        return logs.sorted().map(\.path)
    }

    /// The name of a file that begins at this time, without an extension. The hash is that of one of its entries.
    static func name(at time: Int64, hash: [UInt8]) -> String {
        let digits = Moment(milliseconds: time).text.filter(\.isNumber)
        let fraction = String(1000 + time % 1000).dropFirst()
        return "\(digits.prefix(8))T\(digits.dropFirst(8)).\(fraction)Z-\(Hex.encode(hash).prefix(16))"
    }

    /// The log that begins earlier comes first.
    package static func < (left: StoredLog, right: StoredLog) -> Bool {
        (left.beginsAt, left.path) < (right.beginsAt, right.path)
    }

    /// The files whose successors began before a time. The rest then prove by themselves that nothing since is missing.
    static func ended(before time: Int64, among logs: [StoredLog]) -> [StoredLog] {
        Array(logs.prefix { $0.beginsAt < time }.dropLast())
    }

    /// Writes it to the disk under another name, unless an earlier run has, and compares the two.
    func copy(to target: String) throws {
        if !MemberFiles.exists(target) {
            let staged = try StagedFile(for: target, mode: 0o640)
            let source = try Self.opened(path)
            defer { source.close() }
            while case let bytes = try Self.piece(of: source, path), !bytes.isEmpty { try staged.write(bytes: bytes) }
            try staged.publish(replacing: false)
        }
        guard !MemberFiles.isSame(path, as: target), try hasBytes(of: target) else {
            throw CommandFailure.failed(
                "\(target.quoted) exists, but isn't a separate, identical copy of \(path.quoted). Nothing was removed.",
                hint: "Move that file out of the archive, and try again.")
        }
        for name in Directory.wayTo(target) { StagedFile.syncDirectory(of: name) }
    }

    func remove() throws(CommandFailure) {
        guard unsafe unlink(path) == 0 else { throw .system("\(path) is archived, but cannot be removed", errno) }
        StagedFile.syncDirectory(of: path)
    }

    private func hasBytes(of other: String) throws -> Bool {
        let own = try Self.opened(path)
        defer { own.close() }
        let theirs = try Self.opened(other)
        defer { theirs.close() }
        while true {
            let bytes = try Self.piece(of: own, path)
            guard try bytes == Self.piece(of: theirs, other) else { return false }
            if bytes.isEmpty { return true }
        }
    }

    static func opened(_ path: String) throws(CommandFailure) -> ReadableFile {
        do {
            return try ReadableFile(path)
        } catch {
            throw error.failure(of: "The audit log \(path)")
        }
    }

    /// Empty at the end of the file.
    private static func piece(of file: ReadableFile, _ path: String) throws(CommandFailure) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 65_536)
        let count = unsafe read(file.descriptor.number, &bytes, bytes.count)
        guard count >= 0 else { throw .system("\(path) cannot be read", errno) }
        return Array(bytes[..<count])
    }
}
