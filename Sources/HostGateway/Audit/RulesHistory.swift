// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import Logging
import Protocol

/// `AUDIT_FILE.rules`, which has a line for each version of the rules that this instance's enclave has held, with its
/// approvals. The audit log has only their hashes. Nothing here is trusted: readers verify the approvals.
///
/// As an actor, it blocks at most one thread on the disk. All pointers are valid during the calls.
actor RulesHistory {
    static let suffix = ".rules"
    private static let lineFeed = UInt8(ascii: "\n")
    private static let pieceBytes = 1 << 20

    private let descriptor: Int32
    /// The whole lines, once they are needed.
    private lazy var lines = findLines()
    private var recorded: (enclave: [UInt8], version: UInt64)?
    private var hasWarned = false

    /// It must be opened before the sandbox forbids that. nil if the folder takes no new file.
    init?(beside auditFile: String) {
        descriptor = unsafe open(auditFile + Self.suffix, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { return nil }
    }

    /// Records the enclave's rules if they are new. After a failure, the next call tries again.
    func note(_ info: EnclaveInfo, of enclave: any EnclaveAccess, logger: Logger) async {
        guard let version = info.rules?.version else { return }
        if let recorded, recorded == (info.enclaveIdentifier, version) { return }
        guard let text = try? await enclave.ask(.rules, NoFields(), requestIdentifier: EnclaveWatcher.identifier),
            Self.isVersion(text.json)
        else { return }
        if has(text.json) || append(text.json) {
            recorded = (info.enclaveIdentifier, version)
        } else if !exchange(&hasWarned, with: true) {
            logger.warning("cannot save the rules to AUDIT_FILE\(Self.suffix); check the disk")
        }
    }

    /// How many versions it has, and one of them in the form of `GET /rules`.
    func version(at index: Int) -> (count: Int, json: [UInt8]?) {
        (lines.count, lines.indices.contains(index) ? Array(lines[index], ofFile: descriptor) : nil)
    }

    private static func isVersion(_ line: [UInt8]) -> Bool {
        (try? JSONBody(answer: line, RulesCalls.held).has(RulesCalls.document)) == true
    }

    private func has(_ line: [UInt8]) -> Bool {
        lines.reversed().contains { $0.count == line.count && Array($0, ofFile: descriptor) == line }
    }

    private func append(_ line: [UInt8]) -> Bool {
        let size = Int(lseek(descriptor, 0, SEEK_END))
        // A crash or a full disk can leave half a line.
        let isTorn = size > 0 && Array(size - 1..<size, ofFile: descriptor) != [Self.lineFeed]
        let bytes = (isTorn ? [Self.lineFeed] : []) + line + [Self.lineFeed]
        guard unsafe write(descriptor, bytes, bytes.count) == bytes.count, fdatasync(descriptor) == 0 else {
            return false
        }
        let end = size + bytes.count - 1
        lines.append(end - line.count..<end)
        return true
    }

    /// A damaged line is left out. Readers notice that, because the audit log names each version.
    private func findLines() -> [Range<Int>] {
        var found: [Range<Int>] = []
        var (start, offset) = (0, 0)
        while case let piece = [UInt8](offset..<offset + Self.pieceBytes, ofFile: descriptor), !piece.isEmpty {
            for place in piece.indices where piece[place] == Self.lineFeed {
                found.append(start..<offset + place)
                start = offset + place + 1
            }
            offset += piece.count
        }
        return found.filter { $0.count <= 8 * Limits.rulesBytes && Self.isVersion(Array($0, ofFile: descriptor)) }
    }
}
