// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Attestation

@Suite("format of attestation documents")
struct DocumentFormTests {
    private static let badPayloads: [[UInt8]] = {
        let good = DocumentPlan().payload()
        let indefinite = CBOR.indefiniteMap(DocumentPlan().entries)
        return [
            // The beginning of another type, or incomplete.
            [], [0xA9], [0x80], [0xF6], [0xBF], [0xA1, 0x01, 0x02], [0xA1, 0x41, 0x61, 0x02], [0xB8, 0x01, 0x61, 0x61],
            // One byte too many or too few.
            good + [0], good.dropLast(2), [0xB8] + good, [0xD2] + good, indefinite + [0xFF], indefinite.dropLast(),
            // One more and one fewer than the actual number of entries.
            [0xAA] + good.dropFirst(), [0xA8] + good.dropFirst(),
        ]
    }()

    @Test("fields may be in any order, and their map may be indefinite")
    func order() throws {
        let plan = DocumentPlan()
        let document = try AttestationDocument(parsing: plan.unsigned())
        #expect(document.moduleID == "i-0-enc0")
        #expect(document.digest == "SHA384")
        #expect(document.timestamp == DocumentPlan.timestamp)
        #expect(document.registers.count == 16)
        #expect(document.registers[3] == DocumentPlan.register(3))
        #expect(document.certificate == [2])
        #expect(document.certificateBundle == [[1]])
        #expect(document.publicKey == nil && document.userData == nil && document.nonce == nil)
        for entries in [plan.entries, plan.entries.reversed(), Array(plan.entries.dropLast(3))] {
            #expect(try AttestationDocument(payload: CBOR.map(entries)) == document)
            #expect(try AttestationDocument(payload: CBOR.indefiniteMap(entries)) == document)
        }
    }

    @Test("fields of the maximum length are accepted")
    func limits() throws {
        let registers = (0..<32).map { (CBOR.unsigned($0), CBOR.bytes(count: [32, 48, 64][Int($0) % 3])) }
        let plan = DocumentPlan().with("public_key", CBOR.bytes(count: 1024)).with("user_data", CBOR.bytes(count: 1024))
            .with("nonce", CBOR.bytes(count: 1024)).with("pcrs", CBOR.map(registers))
            .with("certificate", CBOR.bytes(count: 1024))
            .with("cabundle", CBOR.array([[UInt8]](repeating: CBOR.bytes(count: 1024), count: 8)))
        let document = try AttestationDocument(parsing: plan.unsigned())
        #expect(document.registers.count == 32)
        #expect(document.certificateBundle.map(\.count) == [Int](repeating: 1024, count: 8))
        #expect([document.publicKey, document.userData, document.nonce].map { $0?.count } == [1024, 1024, 1024])
    }

    @Test("user data and nonce may be empty")
    func empty() throws {
        let plan = DocumentPlan().with("user_data", CBOR.bytes([])).with("nonce", CBOR.bytes([]))
        let document = try AttestationDocument(parsing: plan.unsigned())
        #expect(document.userData == [])
        #expect(document.nonce == [])
    }

    @Test("a document has at most 16,384 bytes")
    func size() throws {
        let most = AttestationDocument.maximumByteCount
        let small = DocumentPlan().with("module_id", CBOR.text("")).unsigned().count
        // The head of a text of this length takes three bytes, instead of one for an empty text.
        let fitting = DocumentPlan().with("module_id", CBOR.text(String(repeating: "a", count: most - small - 2)))
        #expect(fitting.unsigned().count == most)
        _ = try AttestationDocument(parsing: fitting.unsigned())
        #expect(throws: AttestationError.malformed(.size)) {
            try AttestationDocument(parsing: fitting.unsigned() + [0])
        }
    }

    @Test("documents differ if their module IDs have different Unicode forms")
    func spelling() throws {
        let composed = DocumentPlan().with("module_id", CBOR.text("\u{E9}"))
        let decomposed = DocumentPlan().with("module_id", CBOR.text("e\u{301}"))
        #expect(
            try AttestationDocument(parsing: composed.unsigned())
                != AttestationDocument(parsing: decomposed.unsigned())
        )
    }

    @Test("the error names the invalid field", arguments: FieldCase.all)
    func field(bad: FieldCase) {
        #expect(throws: AttestationError.malformed(bad.part), "\(bad)") {
            try AttestationDocument(parsing: DocumentPlan().with(bad.name, bad.value).unsigned())
        }
    }

    @Test("a payload that is not exactly one map with text keys is refused", arguments: badPayloads)
    func payload(payload: [UInt8]) {
        #expect(throws: AttestationError.malformed(.payload)) { try AttestationDocument(payload: payload) }
    }

    @Test("a duplicate field is refused, even with the same value", arguments: DocumentPlan().fields.map(\.name))
    func twice(name: String) throws {
        let plan = DocumentPlan()
        let value = try #require(plan.fields.first { $0.name == name }).value
        for payload in [plan.adding(name, value).payload(), CBOR.indefiniteMap(plan.adding(name, value).entries)] {
            #expect(throws: AttestationError.malformed(.payload)) { try AttestationDocument(payload: payload) }
        }
    }

    @Test(
        "an unknown field is refused",
        arguments: [
            "", "Nonce", "nonce ", "nonce\0", "PCRS", "module_id2", "\u{FEFF}nonce", "x",
        ])
    func unknown(name: String) {
        #expect(throws: AttestationError.malformed(.unknownField)) {
            try AttestationDocument(parsing: DocumentPlan().adding(name, CBOR.null).unsigned())
        }
    }
}
