// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditReader
import Glibc
package import Session

/// The lines of a file, read piece by piece.
package final class AuditFileLines {
    /// So many pieces of a file are read at once, so that all cores have lines to check.
    private static let mostPieces = 8

    private let path: String
    private let follows: Bool
    private var file: ReadableFile
    private var buffer = LineBuffer()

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

    /// The next lines, at least one; nil at the end. They are numbered in the file that has the name now.
    ///
    /// - Parameter isInBatch: whether the line before needs another one.
    package func next(isInBatch: Bool) async throws -> [LogLine]? {
        // A running gateway may be in the middle of a line, or of a batch.
        var hasWaited = false
        while true {
            let lines = buffer.takeWholeLines()
            guard lines.isEmpty else { return lines + linesAtHand() }
            // Looked for before the read, so that the last lines of the old file are not lost.
            let successor = follows ? successor() : nil
            guard try !readPiece() else {
                successor?.close()
                continue
            }
            if let successor {
                file.close()
                (file, buffer) = (successor, LineBuffer())
                continue
            }
            if !follows, buffer.isEmpty, hasWaited || !isInBatch { return nil }
            if !follows, hasWaited { return [buffer.takeCutLine()] }
            try await Task.sleep(for: .milliseconds(200))
            hasWaited = true
        }
    }

    /// Further lines that can be read without waiting. A read that fails here is repeated by the next call.
    private func linesAtHand() -> [LogLine] {
        var status = stat()
        // The structure lives through the call.
        guard unsafe fstat(file.descriptor.number, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return [] }
        var lines: [LogLine] = []
        for _ in 1..<Self.mostPieces {
            guard (try? readPiece()) == true else { break }
            lines += buffer.takeWholeLines()
        }
        return lines
    }

    /// - Returns: false at the end of the file.
    private func readPiece() throws(CommandFailure) -> Bool {
        var piece = [UInt8](repeating: 0, count: LineBuffer.pieceBytes)
        // The buffer has room for the count.
        let count = unsafe Glibc.read(file.descriptor.number, &piece, piece.count)
        guard count >= 0 else { throw .system("The audit log cannot be read", errno) }
        buffer.append(piece[..<count])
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
