// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Protocol

@Suite("flat messages of ceremonies")
struct FlatCeremonyTests {
    /// Writes a struct as the code that the compiler makes for `Codable` does: its fields in their declared order.
    private struct Declared: Encodable {
        struct Key: CodingKey {
            let stringValue: String
            var intValue: Int? { nil }
            init(stringValue: String) { self.stringValue = stringValue }
            init?(intValue: Int) { nil }
        }

        let value: Any

        func encode(to encoder: any Encoder) throws {
            if let list = value as? [any FlatMessage] { return try list.map(Self.init).encode(to: encoder) }
            guard value is any FlatMessage else { return try #require(value as? any Encodable).encode(to: encoder) }
            var fields = encoder.container(keyedBy: Key.self)
            for (name, field) in Mirror(reflecting: value).children {
                let (key, mirror) = (Key(stringValue: name ?? ""), Mirror(reflecting: field))
                if mirror.displayStyle == .optional {
                    try fields.encodeIfPresent(mirror.children.first.map { Self(value: $0.value) }, forKey: key)
                } else {
                    try fields.encode(Self(value: field), forKey: key)
                }
            }
        }
    }

    private func bytes(of value: some Encodable, as layout: StructLayout) throws -> [UInt8] {
        let encoder = BinaryEncoder()
        try encoder.encode(value, as: layout)
        return encoder.bytes
    }

    private func check<Value: FlatMessage & Equatable>(_ message: Value) throws {
        let written = try bytes(of: message, as: .open)
        #expect(try written == bytes(of: Declared(value: message), as: .open))
        let decoder = BinaryDecoder(written, secretCount: 0, as: .open)
        #expect(try decoder.decode(Value.self) == message)
        try decoder.finish()
    }

    private let succession = ExportKeyRequest(
        manifestEnvelope: [1], document: [2], succession: CommitmentsText(json: [3]))
    private let forQuorumOS = GenesisBootRequest(
        namespaceName: "n", namespaceNonce: 1, manifestMembers: [], manifestThreshold: 2, shareMembers: [],
        shareThreshold: 3, pivotHash: nil, pivotArguments: [], recoveryKey: nil, nonce: nil, isForQuorumOS: true)

    @Test("they have the bytes of their declared fields, and are read back")
    func declared() throws {
        var samples = MessageSamples(seed: 16)
        for _ in 0..<20 {
            try check(samples.genesisBoot())
            try check(samples.genesisAnswer())
        }
        try check(forQuorumOS)
        try check(succession)
        try check(ExportKeyRequest(manifestEnvelope: [1], document: [2]))
        for rules in [nil, [3]] as [[UInt8]?] {
            try check(ExportedKey(ciphertext: [1], signature: [2], rules: rules))
            try check(InjectKeyRequest(ciphertext: [1], signature: [2], rules: rules))
        }
    }

    @Test("version 1 refuses their newer fields, but leaves out the rules")
    func versionOne() throws {
        #expect(throws: FrameError.malformed) { try bytes(of: forQuorumOS, as: .fixed) }
        #expect(throws: FrameError.malformed) { try bytes(of: succession, as: .fixed) }
        let key = InjectKeyRequest(ciphertext: [1], signature: [2], rules: [3])
        #expect(try bytes(of: key, as: .fixed) == [1, 0, 0, 0, 1, 1, 0, 0, 0, 2])
    }
}
