// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import Contract

@Suite("byte fields")
struct BytesTests {
    private func bytes(_ json: String, _ form: Bytes = Bytes("a value", 0...100)) throws(RequestError) -> [UInt8] {
        let field = Field("f", form, "")
        return try JSONBody(Array("{\"f\":\(json)}".utf8), Fields([field]))[field]
    }

    private func refusal(_ json: String, _ form: Bytes = Bytes("a value", 0...100)) -> RequestError? {
        #expect(throws: RequestError.self) { try bytes(json, form) }
    }

    @Test(
        "a list, hex and base64 give the same bytes",
        arguments: [
            ("[0,1,127,128,255]", [0, 1, 127, 128, 255]), ("\"00017f80ff\"", [0, 1, 127, 128, 255]),
            ("\"0x00017F80fF\"", [0, 1, 127, 128, 255]), ("\"base64:AAF/gP8=\"", [0, 1, 127, 128, 255]),
            ("\"base64:AAF\\/gP8=\"", [0, 1, 127, 128, 255]), ("\"base64:AAF_gP8\"", [0, 1, 127, 128, 255]),
            ("[]", []), ("\"\"", []), ("\"base64:\"", []), ("[ 1.0 , 1e2, 2.55E+2,-0, 10e-1]", [1, 100, 255, 0, 1]),
            ("\"\\u0030\\u0030ff\"", [0, 255]),
        ] as [(String, [UInt8])])
    func forms(json: String, expected: [UInt8]) throws {
        #expect(try bytes(json) == expected)
    }

    @Test("base64 without a prefix is accepted in a field of fixed length")
    func plainBase64() throws {
        for count in [32, 33, 64, 130] {
            let expected = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 37) }
            #expect(try bytes("\"\(Base64.encode(expected))\"", Bytes("a value", count)) == expected)
        }
        #expect(refusal("\"AAF/gP8=\"")?.reason == .badEncoding)
    }

    @Test(
        "white space is ignored in a field of fixed length",
        arguments: [#"0102\r\n03\n"#, " 010203", #"AQ\nID"#])
    func whiteSpace(text: String) throws {
        #expect(try bytes("\"\(text)\"", Bytes("a value", 3)) == [1, 2, 3])
        #expect(refusal("\"\(text)\"")?.reason == .badEncoding)
    }

    @Test("a secret key instead of a public one gets a hint")
    func secretKey() {
        let error = refusal("\"\(String(repeating: "0a", count: 32))\"", Bytes("a public key", 130))
        #expect(error?.hint?.contains("NAME.pub") == true)
    }

    @Test(
        "invalid bytes, hex and base64 are bad_encoding",
        arguments: ["[256]", "[-1]", "[1e3]", "\"0\"", "\"0g\"", "\"base64:A\""])
    func badEncoding(json: String) {
        #expect(refusal(json)?.reason == .badEncoding)
        #expect(refusal(json)?.field == "f")
    }

    @Test(
        "anything but a list of integers or a string is wrong_type",
        arguments: ["[0.5]", "[\"1\"]", "[null]", "1", "{}"])
    func wrongType(json: String) {
        #expect(refusal(json)?.reason == .wrongType)
    }

    @Test("a wrong length is out_of_range, and the message names both lengths", arguments: [0, 32, 34, 66, 5000])
    func length(count: Int) {
        let share = Bytes("a share", 33)
        let value = [UInt8](repeating: 7, count: count)
        let sentence = "The field \"f\" has the wrong length: a share must be 33 bytes, but got \(count)."
        for json in ["\(value)", "\"\(Hex.encode(value))\"", "\"base64:\(Base64.encode(value))\""] {
            #expect(refusal(json, share) == RequestError(.outOfRange, field: "f", message: sentence))
        }
    }

    @Test("hex digits encoded as base64 get a hint", arguments: ["", "base64:"])
    func digitsInBase64(mark: String) {
        let digits = Array(String(repeating: "0a", count: 33).utf8)
        let error = refusal("\"\(mark)\(Base64.encode(digits))\"", Bytes("a share", 33))
        #expect(error?.message == #"The field "f" has the wrong length: a share must be 33 bytes, but got 66."#)
        #expect(error?.hint == "the value is hex that was encoded again as base64; send the hex directly")
    }

    @Test("a field can allow a second length")
    func other() throws {
        #expect(try bytes("[]", Bytes("a hash", 32, or: 0)) == [])
        #expect(refusal("[1]", Bytes("a hash", 32, or: 0))?.reason == .outOfRange)
    }
}
