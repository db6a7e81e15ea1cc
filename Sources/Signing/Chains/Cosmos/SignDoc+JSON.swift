// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

extension JSONNode {
    private static let signDocHint =
        "send MessageToDict(sign_doc) with cosmpy, or SignDoc.toJSON(signDoc) with CosmJS; Amino JSON isn't supported"

    /// The one encoding of a `SignDoc` that is written in base64, or in the JSON of Protocol Buffers.
    func signDocBytes() throws -> [UInt8] {
        let node = try unwrapped()
        guard node.kind == .object else { return try base64Transaction() }
        do {
            return try node.encodedSignDoc()
        } catch {
            throw RequestError(error.reason, field: error.field, message: error.message, hint: Self.signDocHint)
        }
    }

    private func encodedSignDoc() throws(RequestError) -> [UInt8] {
        let object = try self.object([
            "bodyBytes", "body_bytes", "authInfoBytes", "auth_info_bytes", "chainId", "chain_id", "accountNumber",
            "account_number",
        ])
        let body = try object.required(object.spelling("bodyBytes", or: "body_bytes")).base64Transaction()
        let info = try object.required(object.spelling("authInfoBytes", or: "auth_info_bytes")).base64Transaction()
        let chain = try object.required(object.spelling("chainId", or: "chain_id")).utf8()
        var bytes = body.asField(1) + info.asField(2) + chain.asField(3)
        // Python's JSON leaves out the number 0, as the encoding does.
        if let written = object[try object.spelling("accountNumber", or: "account_number")] {
            let number = try written.amount(bits: 64).low
            if number != 0 { bytes += [UInt8].varint(8 * 4) + [UInt8].varint(number) }
        }
        return bytes
    }
}

extension JSONBody {
    /// The one of a field's two names that the object uses; the first if it has neither.
    fileprivate func spelling(_ usual: String, or other: String) throws(RequestError) -> String {
        guard let node = self[other] else { return usual }
        guard self[usual] == nil else { throw node.refusal(.badTransaction, "cannot be combined with \(usual)") }
        return other
    }
}
