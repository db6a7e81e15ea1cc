// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc

/// `AUDIT_FILE.freeze`, in which earlier releases kept freezes.
enum ReleasedFreezeFile {
    private static let releasedBytes = 256 << 10

    /// The file is only read, so an earlier release still finds it.
    static func texts(in path: String) throws(FileProblem) -> [SignedText] {
        // The path is copied for the calls.
        guard unsafe access(path, F_OK) == 0 else { return [] }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .damagedFreezes(in: path) }
        defer { close(descriptor) }
        guard let texts = texts(inReleased: [UInt8](0..<releasedBytes, ofFile: descriptor)) else {
            throw .damagedFreezes(in: path)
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
