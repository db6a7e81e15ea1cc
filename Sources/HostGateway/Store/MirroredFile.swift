// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Crypto
import FoundationEssentials
import Glibc
import Synchronization

/// What a ``MirroredFile`` holds: a head, then a line of JSON for each entry.
protocol StoredLines: Equatable, Sendable {
    /// No more is read.
    static var mostBytes: Int { get }
    /// The least length of a file once it is written.
    static var reservedBytes: Int { get }

    /// The entries that can be read in damaged copies. An entry can be there twice.
    init(salvaging lines: [[UInt8]])
    /// nil if the copy is damaged.
    init?(head: [UInt8], lines: [[UInt8]])

    /// The entries of two whole copies, which differ after a crash between their writes.
    func joined(with other: Self) -> Self

    /// With the head.
    var lines: [[UInt8]] { get }
}

extension StoredLines {
    static var reservedBytes: Int { 0 }
}

/// A file beside `AUDIT_FILE`, and the same bytes in a second one that ends with `.copy`. They are opened before the
/// sandbox forbids that. All pointers are valid for their counts during the calls.
///
/// The sandbox also forbids renaming and cutting files, so they are written in place, one after the other, and filled
/// with empty lines. A crash or a full disk tears at most one. Content in sections can also be appended to.
final class MirroredFile<Content: StoredLines>: StoreFile {
    private static var lineFeed: UInt8 { UInt8(ascii: "\n") }
    /// Keeps a small file from being rewritten after every few changes.
    private static var toleratedBytes: Int { 1 << 20 }

    /// In the order of writing. If only one is whole, it is last.
    private let descriptors: Mutex<[Int32]>
    private let written = Mutex<Content?>(nil)
    /// Where the content ends now, and where it did after the last rewrite. nil while the copies may differ.
    private let ends = Mutex<(current: Int, rewritten: Int)?>(nil)
    /// When the files were opened.
    let content: Content
    let kind: StoreKind
    let faults: [FileFault]

    init(_ kind: StoreKind, beside auditFile: String) {
        let suffixes = kind.saving.map { [$0.suffix, "\($0.suffix).copy"] } ?? []
        var opened: [Int32] = []
        var faults: [FileFault] = []
        var hasUnreadCopy = false
        for suffix in suffixes {
            let descriptor = unsafe open(auditFile + suffix, O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
            if descriptor >= 0 {
                opened.append(descriptor)
            } else {
                faults.append(.cannotOpen(suffix: suffix))
                if unsafe access(auditFile + suffix, F_OK) == 0 { hasUnreadCopy = true }
            }
        }
        let copies = Self.copies(in: opened)
        let isTorn = copies.contains { !$0.isEmpty && $0.whole == nil }
        let intact = copies.compactMap(\.whole)
        if let first = intact.first {
            content = intact.dropFirst().reduce(first) { $0.joined(with: $1) }
            // An inbox of version 1 has no second file, so only the first one must not be empty.
            if isTorn || copies[0].isEmpty { faults.append(.oneCopyDamaged) }
        } else {
            content = Content(salvaging: copies.flatMap(\.lines))
            let files = suffixes.map { auditFile + $0 }.joined(separator: " and ")
            if isTorn || hasUnreadCopy { faults.append(.damaged(files: files)) }
        }
        descriptors = Mutex(copies.first?.whole == nil ? opened : opened.reversed())
        self.kind = kind
        self.faults = faults
    }

    private struct Copy {
        let isEmpty: Bool
        let lines: [[UInt8]]
        let whole: Content?

        init(_ bytes: [UInt8]) {
            let lines = bytes.split(separator: MirroredFile.lineFeed).map { Array($0) }
            isEmpty = bytes.isEmpty
            self.lines = lines
            whole = lines.first.flatMap { Content(head: $0, lines: Array(lines.dropFirst())) }
        }
    }

    /// They are usually equal, and then are parsed only once.
    private static func copies(in descriptors: [Int32]) -> [Copy] {
        let texts = descriptors.map { [UInt8](0..<size(of: $0), ofFile: $0) }
        guard let first = texts.first, first == texts.last else { return texts.map { Copy($0) } }
        return Array(repeating: Copy(first), count: texts.count)
    }

    private static func size(of descriptor: Int32) -> Int {
        min(max(0, lseek(descriptor, 0, SEEK_END)), Content.mostBytes)
    }

    /// Replaces the content unless it is the same, and flushes it; this blocks.
    func write(_ content: Content) throws {
        guard written.withLock({ $0 }) != content else { return }
        written.withLock { $0 = nil }
        try rewrite([content])
        written.withLock { $0 = content }
    }

    /// Appends changes and flushes them; this blocks. It rewrites the file instead after a start or a failure, and
    /// once about a third of it is obsolete.
    ///
    /// - Parameters:
    ///   - changes: nil if there are none.
    ///   - liveBytes: roughly the size of the whole content.
    ///   - whole: its sections.
    func append(_ changes: Content?, liveBytes: Int, orRewrite whole: () -> [Content]) throws {
        guard let known = ends.withLock({ $0 }),
            known.current <= max(liveBytes, known.rewritten) * 3 / 2 + Self.toleratedBytes
        else { return try rewrite(whole()) }
        guard let text = changes.map(Self.text) else { return }
        try writeEachCopy { Self.write(text, to: $0, at: known.current) }
        ends.withLock { $0 = (known.current + text.count, known.rewritten) }
    }

    /// Replaces the content with these sections, and flushes them; this blocks.
    func rewrite(_ sections: [Content]) throws {
        let earlierEnd = ends.withLock { $0?.current }
        var end = 0
        try writeEachCopy { descriptor in
            let length = max(earlierEnd ?? Self.size(of: descriptor), Content.reservedBytes)
            end = 0
            for section in sections {
                let text = Self.text(of: section)
                guard Self.write(text, to: descriptor, at: end) else { return false }
                end += text.count
            }
            let filling = [UInt8](repeating: Self.lineFeed, count: max(0, length - end))
            return filling.isEmpty || Self.write(filling, to: descriptor, at: end)
        }
        ends.withLock { $0 = (end, end) }
    }

    private func writeEachCopy(_ write: (_ descriptor: Int32) -> Bool) throws {
        let error: Int32? = descriptors.withLock { descriptors in
            for (place, descriptor) in descriptors.enumerated() {
                guard write(descriptor), fdatasync(descriptor) == 0 else {
                    defer { descriptors.swapAt(0, place) }
                    return errno
                }
            }
            return nil
        }
        guard let error else { return }
        ends.withLock { $0 = nil }
        throw WriteFailure(number: error)
    }

    private static func text(of content: Content) -> [UInt8] { content.lines.flatMap { $0 + [lineFeed] } }

    private static func write(_ bytes: [UInt8], to descriptor: Int32, at offset: Int) -> Bool {
        // A short write sets no error.
        errno = ENOSPC
        return unsafe pwrite(descriptor, bytes, bytes.count, offset) == bytes.count
    }
}

extension [UInt8] {
    /// The gateway links no `Primitives`.
    var sha256: [UInt8] { Array(SHA256.hash(data: self)) }
}

/// The first line of a ``MirroredFile``, with the format's version and the hash of the other lines.
struct HashedHead {
    private static let hash = Field("sha256", Digits(32), "Of the other lines, without their line feeds.")
    private let version: Field<Whole<Int>>

    init(mark: String) {
        version = Field(mark, Whole<Int>(1...1), "The version of the format.")
    }

    func covers(_ lines: [[UInt8]], in head: [UInt8]) -> Bool {
        guard let head = try? JSONBody(answer: head, Fields([version, Self.hash])) else { return false }
        return (try? head[version]) != nil && (try? head[Self.hash]) == lines.flatMap(\.self).sha256
    }

    /// The head, then the lines.
    func preceding(_ lines: [[UInt8]]) -> [[UInt8]] {
        var head = JSONObject()
        head.write(version, 1)
        head.write(Self.hash, lines.flatMap(\.self).sha256)
        return [head.finished()] + lines
    }
}
