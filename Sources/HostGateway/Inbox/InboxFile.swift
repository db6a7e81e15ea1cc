// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CTokenHash
import Contract
import GatewayAPI
import Glibc
import ProcessStart
import Synchronization

/// `AUDIT_FILE.inbox`, and the same bytes in `AUDIT_FILE.inbox.copy`. They are opened before the sandbox forbids that.
/// All pointers are valid for their counts during the calls.
///
/// The sandbox also forbids renaming and cutting files, so they are written in place, one after the other. A crash or a
/// full disk tears at most one.
final class InboxFile: Sendable {
    /// What outlives the gateway.
    struct Content: Equatable, Sendable {
        var entries: [InboxEntry] = []
        /// The pages of the passkeys in the last rules.
        var origins: [String] = []
    }

    /// How much was found cut or torn.
    enum Damage {
        case oneCopy, allCopies

        var sentence: String {
            switch self {
            case .oneCopy: "one of the inbox's two files beside AUDIT_FILE is damaged; it is restored from the other"
            case .allCopies:
                "the inbox beside AUDIT_FILE is damaged, and no copy is whole. Unless peers have them, rejections and "
                    + "warnings of earlier signatures may be lost: before you approve, check with renclave audit show"
            }
        }
    }

    /// In the order of writing. If only one is whole, it is last.
    private let descriptors: Mutex<[Int32]>
    /// When the files were opened. An entry can be there twice.
    let content: Content
    let damage: Damage?

    /// nil if the folder takes no new file.
    init?(beside auditFile: String) {
        let paths: [String] = ["\(auditFile).inbox", "\(auditFile).inbox.copy"]
        let opened = paths.map { unsafe open($0, O_RDWR | O_CREAT | O_CLOEXEC, 0o640) }.filter { $0 >= 0 }
        guard !opened.isEmpty else { return nil }
        let copies = opened.map { Copy([UInt8](0..<Self.size(of: $0), ofFile: $0)) }
        let whole = copies.filter { $0.state == .whole }
        let used = whole.isEmpty ? copies : whole
        content = Content(entries: used.flatMap(\.content.entries), origins: used[0].content.origins)
        descriptors = Mutex(copies[0].state == .whole ? opened.reversed() : opened)
        let isTorn = copies.contains { $0.state == .damaged }
        if whole.isEmpty {
            damage = isTorn ? .allCopies : nil
        } else {
            // Version 1 has no second file, so only the first one must not be empty.
            damage = isTorn || copies[0].state == .empty ? .oneCopy : nil
        }
    }

    private static func size(of descriptor: Int32) -> Int {
        min(max(0, lseek(descriptor, 0, SEEK_END)), 2 * Inbox.mostBytes)
    }

    /// Replaces the content, and flushes it; this blocks.
    func write(_ content: Content) throws(FileProblem) {
        let text = Copy.bytes(of: content)
        let error: Int32? = descriptors.withLock { descriptors in
            for (place, descriptor) in descriptors.enumerated() {
                let bytes = text + repeatElement(Copy.lineFeed, count: max(0, Self.size(of: descriptor) - text.count))
                errno = ENOSPC
                guard unsafe pwrite(descriptor, bytes, bytes.count, 0) == bytes.count, fdatasync(descriptor) == 0 else {
                    defer { descriptors.swapAt(0, place) }
                    return errno
                }
            }
            return nil
        }
        guard let error else { return }
        throw FileProblem(LockSettings.audit, "has an inbox that cannot be written: \(SystemError(error))")
    }
}

/// One of the files: a head, then a line for each entry, then perhaps empty lines.
private struct Copy {
    enum State {
        case empty, whole, damaged
    }

    private enum Head {
        static let version = Field("renclave_inbox", Whole<Int>(1...2), "Version 1 has no other field.")
        static let hash = Field("sha256", Digits(32).optional, "Of the entries' lines, without their line feeds.")
        static let origins = Field("origins", List(Text()).optional, "The pages of the passkeys in the last rules.")
        static let fields = Fields([version, hash, origins])
    }

    static let lineFeed = UInt8(ascii: "\n")

    private(set) var content = InboxFile.Content()
    private(set) var state: State

    /// Of a damaged file, it has the entries that can be read.
    init(_ bytes: [UInt8]) {
        let lines = bytes.split(separator: Self.lineFeed).map { Array($0) }
        content.entries = lines.compactMap { try? InboxEntry(JSONBody(answer: $0, InboxEntry.fields)) }
        state = bytes.isEmpty ? .empty : .damaged
        guard let first = lines.first, let head = try? JSONBody(answer: first, Head.fields),
            let version = try? head[Head.version], content.entries.count == lines.count - 1,
            version == 1 || (try? head[Head.hash]) == Self.hash(of: lines.dropFirst())
        else { return }
        content.origins = (try? head[Head.origins]) ?? []
        state = .whole
    }

    static func bytes(of content: InboxFile.Content) -> [UInt8] {
        let lines = content.entries.map(\.json)
        var head = JSONObject()
        head.write(Head.version, 2)
        head.write(Head.hash, hash(of: lines[...]))
        head.write(Head.origins, content.origins)
        return ([head.finished()] + lines).flatMap { $0 + [lineFeed] }
    }

    private static func hash(of lines: ArraySlice<[UInt8]>) -> [UInt8] {
        lines.flatMap(\.self).sha256
    }
}

extension [UInt8] {
    /// The gateway links no `Primitives`.
    var sha256: [UInt8] {
        var hash = [UInt8](repeating: 0, count: 32)
        // The array has its count, and the hash 32 bytes.
        unsafe renclave_token_hash(self, count, &hash)
        return hash
    }
}
