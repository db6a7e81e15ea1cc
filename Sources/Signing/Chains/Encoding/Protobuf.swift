// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// A message of Protocol Buffers in its one canonical encoding: fields in rising order, numbers in their shortest form,
/// and no default values.
///
/// The format permits many encodings, of which a node may read another meaning: of a repeated field, the last counts.
struct ProtobufMessage {
    private enum Content {
        case number(UInt64)
        case bytes([UInt8])
        /// It is refused when its name is known.
        case flawed(String)
    }

    private let name: String
    /// Those that no one has asked for yet.
    private var fields: [UInt64: [Content]] = [:]

    /// For a message of which only some fields matter.
    ///
    /// - Parameter name: for refusals.
    init(_ bytes: [UInt8], name: String) throws {
        self.name = name
        var reader = TransactionReader(bytes)
        var last: UInt64 = 0
        while !reader.rest.isEmpty {
            let (number, form) = try reader.varint().quotientAndRemainder(dividingBy: 8)
            guard number != 0 else {
                throw RequestError(.trailingBytes, "transaction", "has unexpected trailing bytes after \(name)")
            }
            guard form == 0 || form == 2 else { throw RequestError.unknown("field in \(name)", number) }
            let content = try Self.content(&reader, isNumber: form == 0)
            fields[number, default: []].append(number < last ? .flawed("out of order") : content)
            last = number
        }
    }

    private static func content(_ reader: inout TransactionReader, isNumber: Bool) throws -> Content {
        let (number, isShortest) = try reader.anyVarint()
        let content: Content = isNumber ? .number(number) : .bytes(try reader.take(Int(clamping: number)))
        return isShortest ? content : .flawed("in a non-canonical encoding")
    }

    /// Refuses a flaw in the fields that stay unread.
    func requireCanonical() throws {
        for (number, contents) in fields.sorted(by: { $0.key < $1.key }) {
            for case .flawed(let flaw) in contents {
                throw RequestError.malformed("has field \(number) of \(name) \(flaw)")
            }
        }
    }

    /// Reads a message, and refuses the fields that `read` does not ask for.
    static func whole<Value>(
        _ bytes: [UInt8], name: String, _ read: (inout ProtobufMessage) throws -> Value
    ) throws -> Value {
        var message = try ProtobufMessage(bytes, name: name)
        let value = try read(&message)
        try message.requireNoOther()
        return value
    }

    /// Refuses the fields that no one has asked for.
    func requireNoOther() throws {
        if let number = fields.keys.min() { throw RequestError.unknown("field in \(name)", number) }
    }

    /// 0 if it is absent.
    mutating func number(_ field: UInt64, _ label: String) throws -> UInt64 {
        switch try single(field, label) {
        case nil: return 0
        case .number(0): throw refusal(label, "set to 0, which canonical encoding omits")
        case .number(let number): return number
        case .bytes: throw refusal(label, "encoded as bytes instead of a number")
        case .flawed(let flaw): throw refusal(label, flaw)
        }
    }

    /// A number with a sign, which must not be negative.
    mutating func natural(_ field: UInt64, _ label: String) throws -> UInt64 {
        let number = try number(field, label)
        guard number <= Int64.max else { throw refusal(label, "set to a negative number") }
        return number
    }

    /// A truth value. A node takes any number but 0 as true.
    mutating func flag(_ field: UInt64, _ label: String) throws -> Bool {
        let number = try number(field, label)
        guard number <= 1 else { throw refusal(label, "in a non-canonical encoding") }
        return number == 1
    }

    /// Bytes or a text; empty if it is absent.
    mutating func bytes(_ field: UInt64, _ label: String) throws -> [UInt8] {
        guard let bytes = try message(field, label) else { return [] }
        guard !bytes.isEmpty else { throw refusal(label, "set to an empty value, which canonical encoding omits") }
        return bytes
    }

    /// The bytes of an inner message, which may be empty.
    mutating func message(_ field: UInt64, _ label: String) throws -> [UInt8]? {
        try single(field, label).map { try bytes(of: $0, label) }
    }

    /// The bytes of each message in a repeated field.
    mutating func list(_ field: UInt64, _ label: String) throws -> [[UInt8]] {
        let contents = fields.removeValue(forKey: field) ?? []
        try Effects.requireFew(contents.count)
        return try contents.map { try bytes(of: $0, label) }
    }

    /// A message together with the name of its type.
    static func any(_ bytes: [UInt8], name: String) throws -> (type: [UInt8], value: [UInt8]) {
        try whole(bytes, name: name) { (try $0.bytes(1, "type_url"), try $0.bytes(2, "value")) }
    }

    private mutating func single(_ field: UInt64, _ label: String) throws -> Content? {
        let contents = fields.removeValue(forKey: field) ?? []
        guard contents.count <= 1 else { throw refusal(label, "twice") }
        return contents.first
    }

    private func bytes(of content: Content, _ label: String) throws -> [UInt8] {
        switch content {
        case .bytes(let bytes): return bytes
        case .number: throw refusal(label, "encoded as a number instead of bytes")
        case .flawed(let flaw): throw refusal(label, flaw)
        }
    }

    private func refusal(_ label: String, _ flaw: String) -> RequestError { .malformed("has \(name).\(label) \(flaw)") }
}

extension [UInt8] {
    /// These bytes as a field of a message of Protocol Buffers.
    package func asField(_ number: UInt64) -> [UInt8] { Self.varint(8 * number + 2) + counted }
}
