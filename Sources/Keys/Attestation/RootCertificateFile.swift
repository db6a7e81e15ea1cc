// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SwiftASN1
import TextFormats
import X509

/// A file with a root certificate, in PEM or DER.
public enum RootCertificateFile {
    /// The maximum size of such a file in bytes.
    public static let maximumByteCount = 16_384

    /// Reads a file with one certificate. A PEM file may have text before the certificate, as OpenSSL writes it, and
    /// blank lines and trailing spaces anywhere, but no other block.
    ///
    /// - Returns: the certificate in DER. The verifier decides whether it is a valid root.
    /// - Throws: ``AttestationError/badRootFile``.
    public static func parse(_ bytes: [UInt8]) throws(AttestationError) -> [UInt8] {
        guard bytes.count <= maximumByteCount else { throw .badRootFile }
        let isDER = bytes.first == 0x30
        guard let der = isDER ? bytes : content(ofPEM: bytes), (try? Certificate(derEncoded: der)) != nil else {
            throw .badRootFile
        }
        return der
    }

    /// The content of the only block; `nil` if the text contains anything else or has an unusual form.
    private static func content(ofPEM bytes: [UInt8]) -> [UInt8]? {
        guard let ranges = try? SavedText.lines(of: bytes.span) else { return nil }
        let lines = ranges.map { String(decoding: bytes[SavedText.trimmed($0, of: bytes.span)], as: UTF8.self) }
        let text = lines.drop { !$0.hasPrefix("-----") }.filter { !$0.isEmpty }.joined(separator: "\n")
        // The parser alone would ignore text around the block.
        guard let block = try? PEMDocument(pemString: text), block.discriminator == Certificate.defaultPEMDiscriminator,
            block.pemString.utf8.elementsEqual(text.utf8)
        else { return nil }
        return block.derBytes
    }
}
