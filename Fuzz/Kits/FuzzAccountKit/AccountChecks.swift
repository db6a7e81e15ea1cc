// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import TextFormats

@testable import Chains

/// A transaction that is accepted has no second encoding, is shown in plain characters, and fits into the audit log.
///
/// - Parameter isInBase64: the chain's form; otherwise hexadecimal digits.
package func checkTransaction(_ bytes: [UInt8], on name: String, isInBase64: Bool) {
    guard let network = Network(named: name) else { preconditionFailure("no such network") }
    func read(_ bytes: [UInt8]) -> (any Signable)? {
        let text = JSONValue.string(isInBase64 ? Base64.encode(bytes) : Hex.encode(bytes))
        do {
            return try SigningRequest(.transaction, JSONNode(parsing: text.compact()), on: network, path: nil).read()
        } catch {
            precondition(error is RequestError)
            return nil
        }
    }
    guard let signable = read(bytes) else { return }
    let intent = signable.intent
    // Only XRP's field for the public key, and Stellar's list of signatures, are not approved with the rest.
    // Aptos's libraries print one transaction in several forms.
    if name != "aptos" {
        let isWholeOfTron = name == "tron" && signable.payload.asField(1) == bytes
        let isStartOfStellar = name == "stellar" && bytes.starts(with: signable.payload)
        precondition(signable.payload == bytes || name == "xrp" || isWholeOfTron || isStartOfStellar)
        precondition(read(bytes + [0])?.payload != signable.payload)
    }
    if name == "xrp" || name == "aptos" { precondition(read(signable.payload)?.payload == signable.payload) }
    let rows = Screen.rows(of: intent)
    precondition(rows.count > intent.actions.count)
    precondition(rows.allSatisfy { ($0.label + $0.text).utf8.allSatisfy { (0x20..<0x7F).contains($0) } })
    precondition(intent.json(names: .none).compact().count <= 1024 * (intent.actions.count + 1))
    precondition(!signable.isAnswered(by: SignedTexts(signature: "00", transaction: Hex.encode(bytes))))
}
