// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Protocol
package import Quorum

/// A line, with the part of its check that needs no other line. That is most of the work, so all cores share it.
package struct ParsedLine: Sendable {
    /// Few, so that no core waits long for another.
    private static let linesPerTask = 4

    package let line: LogLine
    /// nil if the line is not an entry.
    package let entry: AuditEntry?
    /// The key with which the entry's signature was verified; nil if it has none, or no known key has made it.
    package let signer: QuorumPublicKey?

    /// - Parameter keys: by their runs.
    private init(_ line: LogLine, keys: [[UInt8]: RunKey]) {
        self.line = line
        entry = line.isWhole ? AuditEntry(line: line.bytes) : nil
        if let entry, entry.hasSignature, let key = keys[entry.receipt.run], key.hasSigned(entry.receipt) {
            signer = key.publicKey
        } else {
            signer = nil
        }
    }

    /// Parses lines, and verifies their signatures with the keys that a check knows so far. They keep their order.
    package static func all(_ lines: [LogLine], for check: AuditCheck) async -> [ParsedLine] {
        let keys = check.keys
        return await withTaskGroup(of: (start: Int, lines: [ParsedLine]).self) { group in
            for start in stride(from: 0, to: lines.count, by: linesPerTask) {
                group.addTask { (start, lines[start...].prefix(linesPerTask).map { ParsedLine($0, keys: keys) }) }
            }
            var parts: [(start: Int, lines: [ParsedLine])] = []
            for await part in group { parts.append(part) }
            return parts.sorted { $0.start < $1.start }.flatMap { $0.lines }
        }
    }
}
