// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import TAPNetwork

/// An answer of a name server, created from its question.
struct NameAnswer {
    /// A record of an answer; names are encoded as in a message.
    struct Record {
        /// A pointer to the name of the question, which follows the header of 12 bytes.
        static let questionName: [UInt8] = [0xC0, 12]

        var owner = questionName
        var type: UInt16 = 1
        var kind: UInt16 = 1
        var data: [UInt8]

        static func address(_ bytes: [UInt8], owner: [UInt8] = questionName) -> Record {
            Record(owner: owner, data: bytes)
        }

        static func alias(_ target: [UInt8], owner: [UInt8] = questionName) -> Record {
            Record(owner: owner, type: 5, data: target)
        }
    }

    /// An answer with recursion available.
    var flags: UInt16 = 0x8180
    var records: [Record] = []
    /// Bytes after the records.
    var rest: [UInt8] = []

    /// A name without pointers.
    static func name(_ labels: String...) -> [UInt8] {
        labels.flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) } + [0]
    }

    func bytes(to question: [UInt8]) -> [UInt8] {
        var bytes = Array(question.prefix(2))
        for field in [flags, 1, UInt16(records.count), 0, 0] {
            bytes.append(bigEndian: field)
        }
        bytes += question.dropFirst(12)
        for record in records {
            bytes += record.owner
            bytes.append(bigEndian: record.type)
            bytes.append(bigEndian: record.kind)
            bytes.append(bigEndian: UInt32(300))
            bytes.append(bigEndian: UInt16(record.data.count))
            bytes += record.data
        }
        return bytes + rest
    }
}
