// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import TextFormats

@testable import Chains

/// JSON that is accepted stands for bytes that are accepted too, and that are signed in the same way.
package func checkJSONForm(_ text: [UInt8], on name: String) {
    guard let network = Network(named: name) else { preconditionFailure("no such network") }
    guard let node = try? JSONNode(parsing: text), node.kind == .object else { return }
    do {
        let payload = try SigningRequest(.transaction, node, on: network, path: nil).read().payload
        let digits = try JSONNode(parsing: JSONValue.string(Hex.encode(payload)).compact())
        let again = try? SigningRequest(.transaction, digits, on: network, path: nil).read()
        precondition(again?.payload == payload)
        checkTransaction(payload, on: name, isInBase64: false)
    } catch {
        precondition(error is RequestError)
    }
}
