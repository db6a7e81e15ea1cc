// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import MemberFormats
import Testing
import TextFormats

@testable import Quorum

@Suite("PCR values")
struct PCRTests {
    private let file: JSONValue

    init() throws {
        file = try ManifestVectors.file("pcrs.json")
    }

    @Test(
        "commitments to a manifest and a key equal those of the vectors", arguments: [ManifestCommitment.setup, .live])
    func commitments(commitment: ManifestCommitment) throws {
        let expected = try file.required("commitments").required(commitment == .setup ? "setup" : "live")
        let hash = try file.required("manifest_hash").hexBytes()
        let key = try file.required("public_key").hexBytes()
        #expect(try UInt64(commitment.register) == expected.required("pcr_index").unsigned(max: 31))
        #expect(
            try commitment.preimage(manifestHash: hash, ephemeralKey: key)
                == Array(expected.required("preimage").text().utf8))
        #expect(
            try commitment.commitment(manifestHash: hash, ephemeralKey: key)
                == expected.required("commitment").hexBytes())
        #expect(
            try commitment.registerValue(manifestHash: hash, ephemeralKey: key) == expected.required("pcr").hexBytes())
    }

    @Test("a commitment gives the expected register value")
    func workedCommitment() {
        let value = ManifestCommitment.setup.registerValue(
            manifestHash: [UInt8](repeating: 1, count: 32), ephemeralKey: [UInt8](repeating: 3, count: 65))
        #expect(
            Hex.encode(value)
                == "f3e7209964e7d8f4915cc6038ec22d6dcdfcbea625b98f8a1a338e24407f122803f79be43ab65a4c4ad32a52b2c6ab4e")
    }

    @Test("a register that is extended by an instance role equals PCR3 of the vector")
    func role() throws {
        let expected = try file.required("pcr3")
        let arn = try expected.required("role_arn").text()
        #expect(try PCR.extended(by: Array(arn.utf8)) == expected.required("pcr3").hexBytes())
    }

    @Test(
        "PCRs are read from the file of a release, whatever follows them",
        arguments: ["", "\n", "\r\n", "\nanything at all\n", "\n\n", " \n\nPCR3"])
    func release(ending: String) throws {
        let text = try file.required("pcrs_file").required("text").text()
        let registers = try PCRFile(parsing: Array((text + ending).utf8))
        #expect(registers.pcr0 == [UInt8](repeating: 0xa0, count: 48))
        #expect(registers.pcr1 == [UInt8](repeating: 0xa1, count: 48))
        #expect(registers.pcr2 == [UInt8](repeating: 0xa2, count: 48))
    }

    @Test("white space and blank lines in the file are ignored")
    func blanks() throws {
        let text = try file.required("pcrs_file").required("text").text()
        let registers = try PCRFile(parsing: Array(text.utf8))
        for text in [
            text.replacing(" ", with: " \t"), text.replacing("\n", with: " \r\n\r\n"), "\n " + text, "\u{FEFF}" + text,
        ] {
            #expect(try PCRFile(parsing: Array(text.utf8)) == registers)
        }
    }

    @Test("PCRs are read from the output of nitro-cli")
    func printed() throws {
        let values = ["a0", "a1", "a2"].map { String(repeating: $0, count: 48) }
        func text(_ last: String) -> [UInt8] {
            Array(
                """
                {"Measurements": {"HashAlgorithm": "Sha384 { ... }", "PCR0": "\(values[0])", "PCR1": "\(values[1])",
                  "PCR2": "\(last)"}}
                """.utf8)
        }
        #expect(try PCRFile(parsing: text(values[2])).pcr2 == [UInt8](repeating: 0xa2, count: 48))
        #expect(throws: QuorumError.malformedHex) { try PCRFile(parsing: text("a2")) }
        #expect(throws: QuorumError.malformedManifest) { try PCRFile(parsing: Array("{}".utf8)) }
    }

    @Test("each line must have a value, a space and the next PCR's name")
    func badLines() throws {
        let text = try file.required("pcrs_file").required("text").text()
        let lines = text.split(separator: "\n").map(String.init)
        let refused = [
            "", lines[0], lines[1...].joined(separator: "\n"), lines.reversed().joined(separator: "\n"),
            text.replacing(" PCR1", with: " pcr1"), text.replacing(" PCR1", with: " PCR1 x"),
            text.replacing(" PCR1", with: "PCR1"), text.replacing("\n", with: "\r"),
        ]
        for text in refused {
            #expect(throws: QuorumError.malformedManifest) { try PCRFile(parsing: Array(text.utf8)) }
        }
    }

    @Test("values must have 96 hexadecimal digits")
    func badValues() throws {
        let text = try file.required("pcrs_file").required("text").text()
        for (digits, others) in [("a1a1 PCR1", "a1a PCR1"), ("a1a1 PCR1", "a1 PCR1"), ("a1a1 PCR1", "a1ag PCR1")] {
            let changed = text.replacing(digits, with: others)
            #expect(throws: QuorumError.malformedHex) { try PCRFile(parsing: Array(changed.utf8)) }
        }
        let prefixed = "0x" + text.dropFirst(2)
        #expect(throws: QuorumError.malformedHex) { try PCRFile(parsing: Array(prefixed.utf8)) }
    }
}
