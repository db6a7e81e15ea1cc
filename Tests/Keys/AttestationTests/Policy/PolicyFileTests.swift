// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import Attestation

private let zeros = String(repeating: "00", count: 48)
private let ones = String(repeating: "11", count: 48)
private let rootDigits = String(repeating: "Ab", count: 32)
private let set = #"{"pcr0":"\#(zeros)","pcr1":"\#(ones)","pcr2":"\#(ones)"}"#

@Suite("attestation policy files")
struct PolicyFileTests {
    @Test(
        "an empty object or null values give the default policy",
        arguments: [
            "{}", " { \n\t} \r\n", "\u{FEFF}{}", #"{"roots":null,"\u006dax_age_seconds":null,"measurements":null}"#,
        ])
    func empty(text: String) throws {
        #expect(try AttestationPolicy(parsing: Array(text.utf8)) == AttestationPolicy())
    }

    @Test("roots, measurements and maximum age are read")
    func full() throws {
        let text = #"""
            {
              "roots": ["\#(rootDigits)", "\#(RootFingerprint.awsNitro)"],
              "measurements": [
                \#(set),
                {"pcr3": "\#(zeros)", "pcr2": "\#(zeros)", "pcr1": "\#(ones)", "pcr0": "\#(ones)"}
              ],
              "max_age_seconds": 300
            }
            """#
        let zero = [UInt8](repeating: 0, count: 48)
        let one = [UInt8](repeating: 0x11, count: 48)
        let root = try #require(RootFingerprint(bytes: [UInt8](repeating: 0xAB, count: 32)))
        let policy = AttestationPolicy(
            roots: [root, .awsNitro],
            measurements: [
                AttestationPolicy.Measurements(pcr0: zero, pcr1: one, pcr2: one),
                AttestationPolicy.Measurements(pcr0: one, pcr1: one, pcr2: zero, pcr3: zero),
            ], maximumAge: 300_000)
        #expect(try AttestationPolicy(parsing: Array(text.utf8)) == policy)
    }

    @Test(
        "the maximum age is in seconds",
        arguments: [
            ("0", 0), ("1", 1000), ("18446744073709551", 18_446_744_073_709_551_000),
        ] as [(String, UInt64)])
    func age(digits: String, milliseconds: UInt64) throws {
        let policy = try AttestationPolicy(parsing: Array(#"{"max_age_seconds":\#(digits)}"#.utf8))
        #expect(policy.maximumAge == milliseconds)
    }

    @Test(
        "invalid JSON, names and values are refused",
        arguments: [
            "", " ", "null", "[]", "{", "}", "{}{}", "{} x", "{,}", #"{"roots"}"#, #"{"roots":}"#,
            // Names.
            #"{"nonce":"00"}"#, #"{"Roots":["\#(rootDigits)"]}"#, #"{"":1}"#, #"{max_age_seconds:1}"#,
            #"{"max_age_seconds":1,"max_age_seconds":1}"#, #"{"max_age_seconds":1,}"#, #"{"max_age_seconds" 1}"#,
            #"{"max_age_seconds\u0000":1}"#, #"{"max_age_seconds":1 "roots":[]}"#,
            // Ages.
            #"{"max_age_seconds":"1"}"#, #"{"max_age_seconds":-1}"#, #"{"max_age_seconds":+1}"#,
            #"{"max_age_seconds":01}"#, #"{"max_age_seconds":00}"#, #"{"max_age_seconds":1.0}"#,
            #"{"max_age_seconds":1e3}"#, #"{"max_age_seconds":18446744073709552}"#,
            #"{"max_age_seconds":18446744073709551616}"#, #"{"max_age_seconds":}"#, #"{"max_age_seconds":1"#,
            // Roots.
            #"{"roots":[]}"#, #"{"roots":"\#(rootDigits)"}"#, #"{"roots":["\#(rootDigits)",]}"#,
            #"{"roots":["\#(rootDigits)00"]}"#, #"{"roots":["\#(rootDigits.dropLast(2))"]}"#,
            #"{"roots":["\#(rootDigits.dropLast())"]}"#,
            #"{"roots":["\#(rootDigits.dropLast())g"]}"#, #"{"roots":["\#(rootDigits) "]}"#, #"{"roots":[""]}"#,
            #"{"roots":["\#(rootDigits)"}"#, #"{"roots":["\#(rootDigits)]}"#, #"{"roots":[\#(rootDigits)]}"#,
            // Measurements.
            #"{"measurements":[]}"#, #"{"measurements":{}}"#, #"{"measurements":\#(set)}"#, #"{"measurements":[{}]}"#,
            #"{"measurements":["\#(zeros)"]}"#, #"{"measurements":[{"pcr0":"\#(zeros)","pcr1":"\#(zeros)"}]}"#,
            #"{"measurements":[{"pcr0":"\#(zeros)","pcr1":"\#(zeros)","pcr2":"00"}]}"#,
            #"{"measurements":[{"pcr0":"\#(zeros)","pcr1":"\#(zeros)","pcr2":"\#(zeros)","pcr4":"\#(zeros)"}]}"#,
            #"{"measurements":[{"pcr0":"\#(zeros)","pcr0":"\#(zeros)","pcr1":"\#(zeros)","pcr2":"\#(zeros)"}]}"#,
            #"{"measurements":[\#(set) \#(set)]}"#, #"{"measurements":[\#(set),]}"#, #"{"measurements":[\#(set)"#,
        ])
    func bad(text: String) {
        #expect(throws: AttestationError.badPolicy) { try AttestationPolicy(parsing: Array(text.utf8)) }
    }

    @Test("measurements may be as nitro-cli prints them, with register names in upper or lower case")
    func printed() throws {
        let zero = [UInt8](repeating: 0, count: 48)
        let registers = #""PCR0":"\#(zeros)","PCR1":"\#(zeros)","PCR2":"\#(zeros)""#
        let policy = AttestationPolicy(
            measurements: [AttestationPolicy.Measurements(pcr0: zero, pcr1: zero, pcr2: zero)])
        for text in [
            #"{"Measurements":{"HashAlgorithm":"Sha384 { ... }",\#(registers)}}"#,
            #"{"Measurements":{"HashAlgorithm":"Sha384 { ... }",\#(registers),"PCR8":"\#(ones)"}}"#,
            #"{"measurements":[{\#(registers),"PCR3":null}]}"#,
        ] {
            #expect(try AttestationPolicy(parsing: Array(text.utf8)) == policy)
        }
    }

    @Test("the hash of the executable, which make image writes, is read, and no document is compared with it")
    func applicationHash() throws {
        let text = #"{"measurements":[\#(set)],"application_hash":"\#(rootDigits)"}"#
        #expect(try AttestationPolicy(parsing: Array(text.utf8)).applicationHash == Hex.decode(rootDigits))
        let words = "application_hash must be a string of 64 hexadecimal digits"
        #expect(throws: PolicyFileFault(words: words)) {
            try AttestationPolicy(file: Array(#"{"application_hash":"ab"}"#.utf8))
        }
    }

    @Test(
        "the error says what is wrong",
        arguments: [
            ("{\n \"roots\": [],\n}", "trailing comma before } (line 3, column 1)"),
            (
                #"{"mesurements":1}"#,
                #""mesurements" in the file is unknown; the allowed fields are measurements, max_age_seconds, roots"#
            ),
            (#"{"roots":[]}"#, "roots must be a list [ ] with at least one element"),
            (#"{"roots":["\#(rootDigits)","ab"]}"#, "roots[1] must be a string of 64 hexadecimal digits"),
            (#"{"max_age_seconds":-1}"#, "max_age_seconds must be a whole number from 0 to 18446744073709551"),
            (#"{"measurements":[\#(set),{"pcr0":"\#(ones)","pcr1":"\#(ones)"}]}"#, "measurements[1] is missing pcr2"),
            (#"{"measurements":[{"pcr0":"\#(ones)","PCR0":"\#(ones)"}]}"#, "measurements[0].PCR0 occurs twice"),
            (#"{"measurements":[{"PCR0":"00"}]}"#, "measurements[0].PCR0 must be a string of 96 hexadecimal digits"),
            (
                #"{"measurements":[{"PCR8":"\#(ones)"}]}"#,
                #""PCR8" in measurements[0] is unknown; the allowed fields are pcr0, pcr1, pcr2, pcr3"#
            ),
            (
                #"{"measurements":[\#(set)],"Measurements":\#(set)}"#,
                "it contains both measurements and Measurements; remove one"
            ),
            ("[]", "the file must be an object { }"),
        ])
    func told(text: String, words: String) {
        #expect(throws: PolicyFileFault(words: words)) { try AttestationPolicy(file: Array(text.utf8)) }
    }

    @Test("a truncated file is refused")
    func truncated() {
        let text = Array(#"{"max_age_seconds":12,"roots":["\#(rootDigits)"],"measurements":[\#(set)]}"#.utf8)
        #expect(throws: Never.self) { try AttestationPolicy(parsing: text) }
        for count in text.indices {
            #expect(throws: AttestationError.badPolicy) { try AttestationPolicy(parsing: Array(text.prefix(count))) }
        }
    }

    @Test(
        "a root that is a control character or invalid UTF-8 is refused",
        arguments: [0x00, 0x0A, 0x1F, 0x7F, 0x80, 0xFF])
    func bytes(byte: UInt8) {
        let text = Array(#"{"roots":[""#.utf8) + [byte] + Array(#""]}"#.utf8)
        #expect(throws: AttestationError.badPolicy) { try AttestationPolicy(parsing: text) }
    }

    @Test("a policy file has at most 65,536 bytes")
    func size() throws {
        let most = AttestationPolicy.maximumFileByteCount
        let blanks = [UInt8](repeating: 0x20, count: most - 2)
        #expect(try AttestationPolicy(parsing: Array("{}".utf8) + blanks) == AttestationPolicy())
        #expect(throws: PolicyFileFault(words: "it is larger than 65536 bytes")) {
            try AttestationPolicy(file: Array("{}".utf8) + blanks + [0x20])
        }
    }
}
