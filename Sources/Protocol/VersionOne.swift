// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

// The differences of protocol version 1. Remove this file together with that version.

extension StructLayout {
    /// Optional fields that version 1 does not have.
    private static let later = dispensable.union(["expectedManifest", "isForQuorumOS", "succession"])
    /// Those that may be left out without a word. Production signs nothing without the rules; the others only inform.
    static let dispensable: Set<String> = ["rules", "memberChanges", "entered", "machine"]

    /// Whether version 1 lacks this optional field.
    func lacks(_ key: some CodingKey) -> Bool {
        self == .fixed && Self.later.contains(key.stringValue)
    }
}

extension InjectSharesResult {
    /// Version 1 refuses late shares.
    var refusalInVersionOne: EnclaveError? {
        guard judgements.isEmpty, quorumPublicKey != nil else { return nil }
        return EnclaveError(wrongState: phase, allowed: EnclaveOperation<InjectSharesRequest, Self>.injectShares.phases)
    }
}

/// In version 1, share commitments are a struct with these fields in this order.
private indirect enum FieldOfVersionOne: Sendable {
    case text
    case byte
    case number
    case bytes
    case list([(name: String, form: FieldOfVersionOne)])

    static let commitments: [(name: String, form: FieldOfVersionOne)] = [
        ("namespace_name", .text), ("namespace_nonce", .number), ("manifest_hash", .bytes),
        ("quorum_public_key", .bytes), ("threshold", .number), ("epoch", .number),
        ("shares", .list([("x", .byte), ("alias", .text), ("pub_key", .bytes), ("share_hash", .bytes)])),
        ("signature", .bytes),
    ]

    /// Writes a value. A value of the wrong type is written as empty, so the enclave refuses the commitments.
    func write(_ value: JSONValue?, to encoder: BinaryEncoder) {
        switch self {
        case .text:
            if case .string(let text) = value { encoder.append(text) } else { encoder.append("") }
        case .byte: encoder.append(UInt8(clamping: Self.number(value)))
        case .number: encoder.append(UInt32(clamping: Self.number(value)))
        case .bytes:
            let bytes = value?.bytes() ?? []
            encoder.append(UInt32(bytes.count))
            for byte in bytes { encoder.append(byte) }
        case .list(let fields):
            guard case .array(let elements) = value else { return encoder.append(UInt32(0)) }
            encoder.append(UInt32(elements.count))
            for element in elements {
                for field in fields { field.form.write(element.member(field.name), to: encoder) }
            }
        }
    }

    private static func number(_ value: JSONValue?) -> UInt64 {
        guard case .integer(let integer) = value else { return 0 }
        return integer.uint64 ?? 0
    }

    func read(from decoder: BinaryDecoder) throws(FrameError) -> JSONValue {
        switch self {
        case .text: return .string(try decoder.readString())
        case .byte: return .number(try decoder.readInteger(UInt8.self))
        case .number: return .number(try decoder.readInteger(UInt32.self))
        case .bytes: return .list(of: Array(try decoder.readBytes()))
        case .list(let fields):
            var elements: [JSONValue] = []
            for _ in 0..<(try decoder.readCount()) { elements.append(try Self.object(fields, from: decoder)) }
            return .array(elements)
        }
    }

    static func object(
        _ fields: [(name: String, form: FieldOfVersionOne)], from decoder: BinaryDecoder
    ) throws(FrameError) -> JSONValue {
        var members: [JSONMember] = []
        for field in fields { members.append(JSONMember(name: field.name, value: try field.form.read(from: decoder))) }
        return .object(members)
    }
}

extension CommitmentsText {
    func writeVersionOne(to encoder: BinaryEncoder) {
        let value = try? JSONValue(parsing: json)
        for field in FieldOfVersionOne.commitments { field.form.write(value?.member(field.name), to: encoder) }
    }

    init(versionOne decoder: BinaryDecoder) throws(FrameError) {
        json = try FieldOfVersionOne.object(FieldOfVersionOne.commitments, from: decoder).compact()
    }
}
