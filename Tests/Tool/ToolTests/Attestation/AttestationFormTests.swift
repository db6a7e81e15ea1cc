// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Session

@Suite("file formats of an attestation document")
struct AttestationFormTests {
    /// The first bytes of a document.
    private static let document: [UInt8] = [0x84, 0x44, 0xa1, 0x01, 0x38, 0x22, 0xa0, 0x41, 0xfb, 0x40]

    private static let array = JSONValue.list(of: document).line
    private static let base64 = Data(document).base64EncodedString()

    @Test(
        "hexadecimal, base64 and JSON are read, even with extra white space",
        arguments: [
            "\u{FEFF}" + Hex.encode(document), "\u{FEFF}" + array, Hex.encode(document), "0x" + Hex.encode(document),
            "  \(Hex.encode(document).uppercased())\n",
            "8444a101\n3822a041\nfb40\n", base64, "base64:" + base64, base64.replacingOccurrences(of: "=", with: ""),
            "\(base64.prefix(8))\r\n\(base64.dropFirst(8))\r\n", array, "\n" + array,
            #"{"attestation_doc":\#(array),"quorum_public_key":[1]}"#,
            #"{"attestation_doc":"\#(Hex.encode(document))"}"#, #"{"attestation_doc":"base64:\#(base64)"}"#,
            #"{"id":"1","result":{"GenerateAttestationResponse":{"attestation_doc":\#(array)}}}"#,
        ]
    )
    func forms(text: String) throws {
        #expect(try AttestationForm.document(in: Array(text.utf8)) == Self.document)
    }

    @Test("a binary document is used unchanged, with or without a tag")
    func raw() throws {
        for bytes in [Self.document, [0xd2] + Self.document, Self.document + [0x0a]] {
            #expect(try AttestationForm.document(in: bytes) == bytes)
        }
    }

    @Test(
        "any other file is refused with the reason",
        arguments: [
            ("", "The file is empty."), (" \n", "The file is empty."),
            ("{}", "The JSON has no attestation_doc field."),
            (#"{"attestation_doc":null}"#, "The JSON has no attestation_doc field."),
            ("[256]", "The attestation document is not a list of integers from 0 to 255."),
            ("[1,", "The file is not valid JSON: unexpected end of input (line 1, column 4)."),
            (#"{"attestation_doc":7}"#, "The attestation document is not a list of integers from 0 to 255."),
            ("hello, world", "The file is not an attestation document in CBOR, hexadecimal, base64 or JSON."),
            ("-----BEGIN", "The file is not an attestation document in CBOR, hexadecimal, base64 or JSON."),
        ]
    )
    func refused(text: String, sentence: String) {
        #expect(throws: CommandFailure.failed(sentence)) { try AttestationForm.document(in: Array(text.utf8)) }
    }
}
