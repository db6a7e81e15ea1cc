// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import ProcessStart

/// `AUDIT_FILE.freezes` and its copy, in which freezes outlive the gateway.
struct FreezeFile: Sendable {
    /// nil if the folder takes no new file.
    let copies: MirroredFile<KeptFreezes>?
    /// When the files were opened, with what an earlier release has left.
    private(set) var content: KeptFreezes

    /// - Throws: if a freeze may be lost, because a file is damaged and has no whole copy.
    init(beside auditFile: String) throws(FileProblem) {
        copies = MirroredFile(beside: auditFile)
        let path = auditFile + KeptFreezes.suffix
        guard copies?.damage != .allCopies else { throw Self.damage(in: "\(path) and \(path).copy") }
        guard copies != nil || !Self.exists(path) else { throw Self.damage(in: path) }
        content = copies?.content ?? KeptFreezes()
        for text in try Self.releasedTexts(in: "\(auditFile).freeze") { content.offer(text) }
    }

    private static func damage(in files: String) -> FileProblem {
        FileProblem(
            LockSettings.audit,
            "has a freeze record that is damaged or can't be opened: \(files). Restore it, or copy it from a "
                + "peer. Otherwise, ask the members whether signing is frozen, move the record elsewhere, and if "
                + "signing is frozen, have them run renclave freeze again")
    }

    /// The path is copied for the call.
    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
}

// MARK: The file of earlier releases

extension FreezeFile {
    private static let releasedBytes = 256 << 10

    /// The file is only read, so an earlier release still finds it.
    private static func releasedTexts(in path: String) throws(FileProblem) -> [SignedText] {
        guard exists(path) else { return [] }
        // The path is copied for the call.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw damage(in: path) }
        defer { close(descriptor) }
        guard let texts = texts(inReleased: [UInt8](0..<releasedBytes, ofFile: descriptor)) else {
            throw damage(in: path)
        }
        return texts
    }

    /// Reads lines with a text or `null`, up to an empty line. Format 5 has a single line, and no empty one. Zeros are
    /// room that was never written.
    ///
    /// - Returns: nil if the file is damaged.
    static func texts(inReleased bytes: [UInt8]) -> [SignedText]? {
        guard bytes.contains(where: { $0 != 0 }) else { return [] }
        let pieces = bytes.prefix { $0 != 0 }.split(separator: 0x0A, omittingEmptySubsequences: false)
        let lines = pieces.prefix { !$0.isEmpty }
        let hasEnd = pieces.count >= lines.count + (lines.count == 1 ? 1 : 2)
        guard !lines.isEmpty, hasEnd else { return nil }
        return try? lines.filter { !$0.elementsEqual("null".utf8) }.map { try SignedText(json: Array($0)) }
    }
}
