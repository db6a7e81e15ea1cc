// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

@testable import Chains

/// The bytes that a `SignDoc` in JSON stands for pass the same checks as any others.
package func checkSignDoc(json: [UInt8]) {
    guard let node = try? JSONNode(parsing: json) else { return }
    do {
        checkTransaction(try node.signDocBytes(), on: "cosmos", isInBase64: true)
    } catch {
        precondition(error is RequestError)
    }
}
