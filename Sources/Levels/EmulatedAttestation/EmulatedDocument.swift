// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation

/// A document before it is signed.
///
/// It has the form that Nitro Security Modules have produced since late 2025: a map of indefinite length with its
/// members in this order, and `null` for those without a value.
struct EmulatedDocument {
    let moduleID: String
    /// Milliseconds since 1970.
    let timestamp: Int64
    /// The locked registers, from 0 on.
    let registers: ArraySlice<[UInt8]>
    let signer: DocumentSigner
    let publicKey: [UInt8]?
    let userData: [UInt8]?
    let nonce: [UInt8]?

    /// The document in COSE_Sign1 in CBOR, signed by the signer's key.
    ///
    /// - Throws: `failed` if it cannot be signed.
    func signed() throws(SecurityModuleError) -> [UInt8] {
        try signer.document(payload)
    }

    private var payload: [UInt8] {
        var members = CBORWriter()
        members.text("module_id")
        members.text(moduleID)
        members.text("digest")
        members.text("SHA384")
        members.text("timestamp")
        members.unsigned(UInt64(timestamp))
        members.text("pcrs")
        members.map(count: registers.count)
        for (index, value) in registers.enumerated() {
            members.unsigned(UInt64(index))
            members.bytes(value)
        }
        members.text("certificate")
        members.bytes(signer.certificate)
        members.text("cabundle")
        members.array(count: signer.bundle.count)
        for certificate in signer.bundle { members.bytes(certificate) }
        for (name, value) in [("public_key", publicKey), ("user_data", userData), ("nonce", nonce)] {
            members.text(name)
            if let value { members.bytes(value) } else { members.null() }
        }
        // The start and end of a map of indefinite length (RFC 8949, section 3.2.2).
        return [0xbf] + members.bytes + [0xff]
    }
}
