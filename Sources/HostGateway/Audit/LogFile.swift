// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Glibc
import TextFormats

/// A file of the audit log, open for reading; all of it blocks. Nothing is verified here: a member's tool does that.
/// All pointers are valid during the calls.
final class LogFile {
    /// The lines since a time, with the last one before it.
    struct Part: Sendable {
        let name: String
        let file: String
        let start: String?
        let from: Int
        let to: Int
        let head: String
        let copyOf: String?
    }

    /// The run, the number and the time of an entry. They tell a file from all others.
    static let headBytes = 80
    private static let pageBytes = 256 << 10
    /// What one request searches, so that others get their turn at the disk.
    private static let searchedBytes = 8 << 20
    /// Longer than any entry.
    static let lineBytes = 65_536
    /// In a new file, the entries that the enclave still had come before the start that it repeats.
    private static let bytesBeforeStart = 20 << 20
    /// An entry gets its time before its place, so the times in a file are only nearly in order.
    private static let disorderMilliseconds: Int64 = 60_000
    private static let lineFeed = UInt8(ascii: "\n")

    let name: String
    /// The peer whose log it copies; nil for this gateway's own.
    let copyOf: String?
    let identifier: String
    /// Milliseconds since 1970.
    let changedAt: Int64
    private let descriptor: Int32
    let size: Int

    /// Takes the descriptor over; nil unless it is that of a regular file.
    private init?(_ descriptor: Int32, name: String, copyOf: String? = nil) {
        guard descriptor >= 0 else { return nil }
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            close(descriptor)
            return nil
        }
        self.name = name
        self.copyOf = copyOf
        self.descriptor = descriptor
        identifier = "\(status.st_dev)-\(status.st_ino)"
        changedAt = Int64(status.st_mtim.tv_sec) &* 1000
        size = status.st_size
    }

    deinit { close(descriptor) }

    /// Visits the file that the gateway writes, and those that a rotation has left beside it: their names begin with
    /// its name, and they begin with an entry.
    static func each<Value>(of audit: AuditFile, _ visit: (LogFile, _ isCurrent: Bool) -> Value?) -> [Value] {
        let folder = audit.path.lastIndex(of: "/").map { String(audit.path[...$0]) } ?? ""
        let ownName = String(audit.path.dropFirst(folder.count))
        guard let current = LogFile(dup(audit.descriptor), name: ownName) else { return [] }
        let earlier = names(in: folder + ".").filter { $0.hasPrefix(ownName) }.compactMap { name -> Value? in
            guard let file = LogFile(unsafe open(folder + name, O_RDONLY | O_NONBLOCK | O_CLOEXEC), name: name),
                file.identifier != current.identifier, file.head(at: 0) != nil
            else { return nil }
            return visit(file, false)
        }
        return earlier + [visit(current, true)].compactMap(\.self)
    }

    /// The copies of each peer's log, the oldest first. They include those of peers that have left `PEERS`.
    static func copies(beside audit: AuditFile) -> some Sequence<[LogFile]> {
        let root = audit.path + CopyFolder.suffix
        return names(in: root).filter { !$0.hasPrefix(".") }.lazy.map { copies(in: "\(root)/\($0)", of: $0) }
    }

    /// The copies of one peer's log, the oldest first.
    static func copies(in folder: String, of peer: String) -> [LogFile] {
        let files = names(in: folder).compactMap { name in
            let descriptor = unsafe open("\(folder)/\(name)", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
            return LogFile(descriptor, name: name, copyOf: peer)
        }
        let timed = files.filter { $0.size > 0 }.map { (file: $0, time: $0.beginsAt ?? 0) }
        return timed.sorted { ($0.time, $0.file.name) < ($1.time, $1.file.name) }.map(\.file)
    }

    /// What `renclave audit archive` has left. Its first line is not an entry, so it is never listed as a log.
    static func checkpoint(of audit: AuditFile) -> LogFile? {
        let name = AuditCalls.checkpoint
        return LogFile(unsafe open("\(audit.path).\(name)", O_RDONLY | O_NONBLOCK | O_CLOEXEC), name: name)
    }

    /// Reads one of the gateway's own files, or a copy.
    static func reading<Value>(_ identifier: String, of audit: AuditFile, _ read: (LogFile) -> Value?) -> Value? {
        let own = each(of: audit) { file, _ in file.identifier == identifier ? read(file) : nil }
        return own.first ?? copies(beside: audit).joined().first { $0.identifier == identifier }.flatMap(read)
    }

    static func names(in folder: String) -> [String] {
        guard let directory = unsafe opendir(folder) else { return [] }
        defer { unsafe closedir(directory) }
        var names: [String] = []
        while let entry = unsafe readdir(directory) {
            guard let name = unsafe entry.pointer(to: \.d_name) else { continue }
            names.append(unsafe String(cString: UnsafeRawPointer(name).assumingMemoryBound(to: CChar.self)))
        }
        return names.sorted()
    }

    /// Whole lines from the start of the range; a piece of one that is longer than a page.
    func page(from start: Int, to end: Int) -> [UInt8] {
        let bytes = read(from: start, count: min(end - start, Self.pageBytes))
        return bytes.lastIndex(of: Self.lineFeed).map { Array(bytes[...$0]) } ?? bytes
    }

    /// Skips to the next page with an ``EntryHead/isChange``, and returns those entries. The last line that was read
    /// always comes with them, because it tells how far the log reaches.
    func changes(from start: Int, to end: Int) -> (lines: [UInt8], next: Int) {
        var next = start
        while true {
            let bytes = page(from: next, to: end)
            next += bytes.count
            let lines = bytes.split(separator: Self.lineFeed)
            guard let last = lines.last else { return (bytes, next) }
            let kept = lines.filter { EntryHead($0)?.isChange == true }
            if kept.isEmpty, next < min(end, size), next - start < Self.searchedBytes { continue }
            var found: [UInt8] = []
            for line in kept where line.startIndex != last.startIndex {
                found += bytes[line.startIndex...line.endIndex]
            }
            found += bytes[last.startIndex...]
            return (found, next)
        }
    }

    func part(since time: Int64) -> Part {
        let end = signedEnd
        let from = lastLine(before: end) { $0.time < time }
        let start = head(at: from).flatMap { startLine(of: $0.run, before: from) }
        return Part(name: name, file: identifier, start: start, from: from, to: end, head: head, copyOf: copyOf)
    }

    /// Equal for a file and its copies.
    var head: String { Hex.encode(read(from: 0, count: Self.headBytes).sha256.prefix(16).map(\.self)) }

    /// The time of its last entry.
    var endsAt: Int64? { head(at: lastLine(before: signedEnd) { _ in true })?.time }

    /// The time of its first entry.
    var beginsAt: Int64? { head(at: 0)?.time }

    /// Whether its first entry is not the first of its run.
    var continuesAnother: Bool {
        let fields = read(from: 0, count: Self.headBytes).split(separator: UInt8(ascii: ","))
        return fields.count > 1 && !fields[1].elementsEqual(#""number":0"#.utf8)
    }

    /// Whole lines, among which are those of the period; nil if it has none of them.
    func bytes(of period: Range<Int64>) -> Range<Int>? {
        let since = period.lowerBound - Self.disorderMilliseconds
        let until = period.upperBound + Self.disorderMilliseconds
        guard size > 0, changedAt >= since, beginsAt ?? 0 < until else { return nil }
        let end = signedEnd
        let from = lastLine(before: end) { $0.time < since }
        let last = lastLine(before: end, isDamageEarly: true) { $0.time < until }
        let to = read(from: last, count: Self.lineBytes).firstIndex(of: Self.lineFeed).map { last + $0 + 1 } ?? end
        return from < to ? from..<to : nil
    }

    /// No response has left for a line or a batch that is not whole.
    private var signedEnd: Int {
        let tail = read(from: max(0, size - AuditFile.tailBytes), count: AuditFile.tailBytes)
        guard let (_, torn) = AuditFile.end(of: tail, isWholeFile: tail.count == size) else { return size }
        return size - torn
    }

    private func startLine(of run: String, before end: Int) -> String? {
        var offset = lastLine(before: end) { $0.run != run }
        let limit = min(end, offset + Self.bytesBeforeStart)
        while case let bytes = page(from: offset, to: limit), !bytes.isEmpty {
            for line in bytes.split(separator: Self.lineFeed) {
                guard let head = EntryHead(line), head.run == run, head.isStart else { continue }
                return String(decoding: line, as: UTF8.self)
            }
            offset += bytes.count
        }
        return nil
    }

    /// The offset of the last line that is early, by bisection; 0 if none is.
    ///
    /// - Parameter isDamageEarly: whether a damaged line makes the result later, instead of earlier.
    private func lastLine(before end: Int, isDamageEarly: Bool = false, isEarly: (EntryHead) -> Bool) -> Int {
        var (early, late) = (0, end)
        while early < late {
            let middle = early + (late - early) / 2
            let next = read(from: middle, count: Self.lineBytes).firstIndex(of: Self.lineFeed).map { middle + $0 + 1 }
            if let next, next < end, head(at: next).map(isEarly) ?? isDamageEarly {
                early = next
            } else {
                late = middle
            }
        }
        return early
    }

    private func head(at offset: Int) -> EntryHead? { EntryHead(read(from: offset, count: EntryHead.mostBytes)[...]) }

    /// Fewer bytes at the end of the file.
    func read(from offset: Int, count: Int) -> [UInt8] {
        guard offset < size, count > 0 else { return [] }
        return Array(offset..<min(size, offset + count), ofFile: descriptor)
    }
}
