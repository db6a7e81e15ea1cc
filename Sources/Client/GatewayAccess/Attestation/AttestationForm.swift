// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import Session
import TextFormats

/// The forms of an attestation document: binary, text, or in a gateway's answer.
package enum AttestationForm {
    /// Extracts the document's bytes without checking them.
    ///
    /// - Parameter file: CBOR; hexadecimal or base64; a JSON array of integers; or a gateway's answer in JSON.
    package static func document(in file: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let bytes = Array(file.dropFirst(SavedText.markLength(file.span)))
        // The CBOR of a document begins with an array or a tag, which is never an ASCII character.
        guard let first = bytes.first(where: { !SavedText.isWhiteSpace($0) }) else {
            throw .failed("The file is empty.")
        }
        guard first < 0x80 else { return bytes }
        switch first {
        case UInt8(ascii: "["), UInt8(ascii: "{"): return try document(inJSON: bytes)
        default: return try document(inText: bytes.filter { !SavedText.isWhiteSpace($0) })
        }
    }

    private static func document(inJSON bytes: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: bytes)
        } catch {
            throw .failed("The file is not valid JSON: \(error.words(in: bytes.span)).")
        }
        let name = GenerateAttestation.answer.document.name
        let answer = GenerateAttestation.call.answer.result(in: json) ?? json
        guard let document = bytes.beginsAsObject ? answer.member(name) : json, document != .null else {
            throw .failed("The JSON has no \(name) field.")
        }
        if case .string(let text) = document { return try self.document(inText: Array(text.utf8)) }
        guard let bytes = document.bytes() else {
            throw .failed("The attestation document is not a list of integers from 0 to 255.")
        }
        return bytes
    }

    /// Reads hexadecimal or base64. They cannot be confused: a document in base64 begins with a letter that is not a
    /// hexadecimal digit.
    private static func document(inText text: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let start = text.starts(with: ByteText.mark.utf8) ? ByteText.mark.utf8.count : 0
        guard let bytes = Hex.decode(text.span) ?? Base64.decode(text.span.extracting(start..<text.count)) else {
            throw .failed("The file is not an attestation document in CBOR, hexadecimal, base64 or JSON.")
        }
        return bytes
    }
}
