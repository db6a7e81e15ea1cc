// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why bytes are not a valid answer to a DNS question.
package enum DomainMessageFault: Error, Equatable, Sendable {
    /// The message ends too early.
    case cutShort
    /// The identifier belongs to another question.
    case wrongIdentifier
    /// The message is a question, or of another kind.
    case notAnAnswer
    /// The message repeats a different question.
    case wrongQuestion
    /// A name is too long, or a pointer in it does not lead to an earlier position.
    case badName
    /// An address has the wrong length, or a record's data is too short for its name.
    case badRecord
}

extension DomainMessageFault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .cutShort: "it is truncated"
        case .wrongIdentifier: "it belongs to a different query"
        case .notAnAnswer: "it is not a DNS response"
        case .wrongQuestion: "it is for a different name"
        case .badName: "it contains a malformed name"
        case .badRecord: "it contains a malformed record"
        }
    }
}

/// The relevant content of an answer.
struct DomainAnswer: Equatable {
    /// The response code; 0 is success.
    var code: UInt8
    /// Whether the server left something out because of the size limit.
    var isTruncated: Bool
    /// The IPv4 addresses of the name, aliases followed, in the order of the answer.
    var addresses: [IPAddress] = []
}

/// A question for the IPv4 addresses of a name, and its answer (RFC 1035, 4).
struct DomainMessage {
    let identifier: UInt16
    let hostName: HostName

    private static let typeA: UInt16 = 1
    private static let typeCNAME: UInt16 = 5
    private static let classInternet: UInt16 = 1

    /// The bytes of the question, which requests recursion.
    var question: [UInt8] {
        var bytes: [UInt8] = []
        for field: UInt16 in [identifier, 0x0100, 1, 0, 0, 0] {
            bytes.append(bigEndian: field)
        }
        bytes += DomainName(hostName).bytes
        bytes.append(bigEndian: Self.typeA)
        bytes.append(bigEndian: Self.classInternet)
        return bytes
    }

    /// Reads an answer, up to the end of its answer section. From a truncated answer, it uses what can be read.
    func answer(in bytes: [UInt8]) throws(DomainMessageFault) -> DomainAnswer {
        var reader = DomainReader(bytes)
        let identifier = try reader.number()
        let flags = try reader.number()
        guard identifier == self.identifier else { throw .wrongIdentifier }
        // The highest bit marks an answer; the next four are zero for a standard query.
        guard flags & 0xF800 == 0x8000 else { throw .notAnAnswer }
        var answer = DomainAnswer(code: UInt8(flags & 0xF), isTruncated: flags & 0x0200 != 0)
        let questionCount = try reader.number()
        let recordCount = try reader.number()
        try reader.skip(4)
        // A server that did not understand the question may not repeat it.
        if answer.code != 0, questionCount == 0 { return answer }
        guard questionCount == 1 else { throw .wrongQuestion }
        try checkQuestion(&reader)
        do throws(DomainMessageFault) {
            var records = DomainRecords(of: DomainName(hostName))
            defer { answer.addresses = records.addresses }
            for _ in 0..<recordCount {
                try Self.readRecord(from: &reader, into: &records)
            }
        } catch {
            guard answer.isTruncated else { throw error }
        }
        return answer
    }

    private func checkQuestion(_ reader: inout DomainReader) throws(DomainMessageFault) {
        let name = try reader.name()
        let type = try reader.number()
        let kind = try reader.number()
        guard name == DomainName(hostName), type == Self.typeA, kind == Self.classInternet else {
            throw .wrongQuestion
        }
    }

    private static func readRecord(
        from reader: inout DomainReader, into records: inout DomainRecords
    ) throws(DomainMessageFault) {
        let owner = try reader.name()
        let type = try reader.number()
        let kind = try reader.number()
        // The time to live.
        try reader.skip(4)
        let length = Int(try reader.number())
        guard kind == classInternet, type == typeA || type == typeCNAME else {
            try reader.skip(length)
            return
        }
        let end = reader.position + length
        if type == typeCNAME {
            let target = try reader.name()
            records.aliases.append((owner, target))
        } else {
            let bytes = try reader.bytes(length)
            guard length == 4, let address = IPAddress(bytes: bytes) else { throw .badRecord }
            records.found.append((owner, address))
        }
        guard reader.position == end else { throw .badRecord }
    }
}

/// The records of an answer.
private struct DomainRecords {
    let name: DomainName
    var aliases: [(owner: DomainName, target: DomainName)] = []
    var found: [(owner: DomainName, address: IPAddress)] = []

    init(of name: DomainName) {
        self.name = name
    }

    /// The addresses of the name and of its aliases; servers need not keep an order.
    var addresses: [IPAddress] {
        var names: Set = [name]
        var before = 0
        while names.count > before {
            before = names.count
            for alias in aliases where names.contains(alias.owner) {
                names.insert(alias.target)
            }
        }
        return found.filter { names.contains($0.owner) }.map(\.address)
    }
}
