// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A name in the form of a message: labels preceded by their lengths, letters in lower case, and a zero at the end.
struct DomainName: Hashable {
    let bytes: [UInt8]

    init(_ hostName: HostName) {
        bytes = hostName.labels.flatMap { [UInt8($0.count)] + $0 } + [0]
    }

    /// The labels have 1 to 63 bytes.
    fileprivate init(labels: [ArraySlice<UInt8>]) {
        bytes = labels.flatMap { [UInt8($0.count)] + $0.map(Self.lowercased) } + [0]
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) ? byte | 0x20 : byte
    }
}

/// Reads a DNS message from front to back.
struct DomainReader {
    private let message: [UInt8]
    private(set) var position = 0

    init(_ message: [UInt8]) {
        self.message = message
    }

    /// A 16-bit number.
    mutating func number() throws(DomainMessageFault) -> UInt16 {
        let two = try bytes(2)
        return two.reduce(0) { $0 << 8 | UInt16($1) }
    }

    mutating func bytes(_ count: Int) throws(DomainMessageFault) -> ArraySlice<UInt8> {
        guard count <= message.count - position else { throw .cutShort }
        defer { position += count }
        return message[position..<position + count]
    }

    mutating func skip(_ count: Int) throws(DomainMessageFault) {
        _ = try bytes(count)
    }

    /// A name of at most 255 bytes (RFC 1035, 3.1 and 4.1.4). A pointer must lead to a position before everything that
    /// was read of the name so far, so that pointers cannot form a loop.
    mutating func name() throws(DomainMessageFault) -> DomainName {
        var labels: [ArraySlice<UInt8>] = []
        var total = 1
        var bound = position
        var end: Int?
        while true {
            let length = try bytes(1).reduce(0) { $0 + Int($1) }
            switch length {
            case 0:
                position = end ?? position
                return DomainName(labels: labels)
            case 1...63:
                total += length + 1
                guard total <= 255 else { throw .badName }
                let label = try bytes(length)
                labels.append(label)
            case 0xC0...0xFF:
                let low = try bytes(1).reduce(0) { $0 + Int($1) }
                let target = (length & 0x3F) << 8 | low
                guard target < bound else { throw .badName }
                end = end ?? position
                bound = target
                position = target
            default:
                throw .badName
            }
        }
    }
}
