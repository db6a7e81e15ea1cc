// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation

/// The connection to a Nitro Security Module, which answers one request at a time.
///
/// Requests and answers are `Request` and `Response` of AWS's crate aws-nitro-enclaves-nsm-api, in the CBOR encoding of
/// serde.
package protocol NSMDevice: Sendable {
    /// Sends a request and waits for its answer.
    ///
    /// - Parameter request: CBOR, at most 4096 bytes.
    /// - Returns: CBOR, at most 12,288 bytes.
    func exchange(_ request: [UInt8]) throws(SecurityModuleError) -> [UInt8]
}
