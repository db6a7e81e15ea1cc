// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// The lines of a file, read piece by piece.
package final class AuditFileLines {
    /// A line, and where it stands.
    package struct Line: Sendable {
        /// Empty for a line that is longer than any entry.
        package let bytes: [UInt8]
        /// False for a last line without a line feed.
        package let isWhole: Bool
    }

    /// Longer than any entry.
    private static let pieceBytes = 65_536

    private let path: String
    private let follows: Bool
    private var file: ReadableFile
    private var rest: ArraySlice<UInt8> = []
    /// Of the last line, in the file that has the name now.
    package private(set) var number = 0

    /// - Parameter follows: whether to wait at the end, and to go on with a new file that gets the name.
    package init(_ path: String, follows: Bool) throws(CommandFailure) {
        self.path = MemberFiles.isStandardInput(path) ? "/dev/stdin" : path
        self.follows = follows
        do {
            file = try ReadableFile(self.path)
        } catch {
            throw error.failure(of: "The audit log \(path)")
        }
    }

    deinit { file.close() }

    /// The next line; nil at the end.
    ///
    /// - Parameter isInBatch: whether the line before needs another one.
    package func next(isInBatch: Bool) async throws -> Line? {
        // A running gateway may be in the middle of a line, or of a batch.
        var hasWaited = false
        var isTooLong = false
        while true {
            if let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                defer { rest = rest[(end + 1)...] }
                number += 1
                return Line(bytes: isTooLong ? [] : Array(rest[..<end]), isWhole: true)
            }
            if rest.count > Self.pieceBytes { (rest, isTooLong) = ([], true) }
            // Looked for before the read, so that the last lines of the old file are not lost.
            let successor = follows ? successor() : nil
            guard try !readPiece() else {
                successor?.close()
                continue
            }
            if let successor {
                file.close()
                (file, rest, number) = (successor, [], 0)
                continue
            }
            if !follows, rest.isEmpty, !isTooLong, hasWaited || !isInBatch { return nil }
            if !follows, hasWaited {
                (rest, number) = ([], number + 1)
                return Line(bytes: [], isWhole: false)
            }
            try await Task.sleep(for: .milliseconds(200))
            hasWaited = true
        }
    }

    /// - Returns: false at the end of the file.
    private func readPiece() throws(CommandFailure) -> Bool {
        var piece = [UInt8](repeating: 0, count: Self.pieceBytes)
        // The buffer has room for the count.
        let count = unsafe Glibc.read(file.descriptor.number, &piece, piece.count)
        guard count >= 0 else { throw .system("The audit log cannot be read", errno) }
        rest = (Array(rest) + piece.prefix(count))[...]
        return count > 0
    }

    /// Another file with the name, once it has an entry: the old gateway writes to the old file until it stops.
    private func successor() -> ReadableFile? {
        var (named, open) = (stat(), stat())
        // The path is copied for the call, and the structures live through the calls.
        guard unsafe stat(path, &named) == 0, unsafe fstat(file.descriptor.number, &open) == 0, named.st_size > 0,
            (named.st_dev, named.st_ino) != (open.st_dev, open.st_ino)
        else { return nil }
        return try? ReadableFile(path)
    }
}
