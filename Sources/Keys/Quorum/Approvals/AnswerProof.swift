// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import TextFormats

/// The enclave's confirmation that it gave this answer to this request, so that no one between it and the client can
/// replace either.
package enum AnswerProof {
    private static let purpose = Array("renclave/answer/v1\0".utf8)

    /// The bytes that the live key signs: purpose ‖ SHA-256(request body) ‖ SHA-256(answer). The answer is the text in
    /// the JSON, such as an address.
    ///
    /// - Parameter requestDigest: SHA-256 of the body, as the client sent it.
    package static func message(requestDigest: [UInt8], text: String) -> [UInt8] {
        purpose + requestDigest + SHA256.digest(Array(text.utf8))
    }

    /// The same for an envelope, whose text is its hexadecimal digits.
    package static func message(requestDigest: [UInt8], envelope: [UInt8]) -> [UInt8] {
        message(requestDigest: requestDigest, text: Hex.encode(envelope))
    }
}
