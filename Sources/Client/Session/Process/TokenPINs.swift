// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import SecretMemory
import Synchronization

/// How a token calls itself.
package struct TokenName: Hashable, Sendable, CustomStringConvertible {
    package let label: String
    package let serial: String

    /// From the token's information, or from a key's file.
    package init(label: String, serial: String) {
        self.label = label
        self.serial = serial
    }

    package var description: String { "\(label.quoted) (serial number \(serial.quoted))" }
}

/// The PINs of the hardware tokens that a command uses. It asks for each once, however often the command reads a key.
package final class TokenPINs: Sendable {
    private let known = Mutex<[TokenName: TokenPIN]>([:])

    /// Knows no PIN yet.
    package init() {}

    /// Runs one operation on a token at a time, because a module can be initialized only once at a time.
    package func exclusively<Value: Sendable>(
        _ operation: (inout [TokenName: TokenPIN]) throws(CommandFailure) -> Value
    ) throws(CommandFailure) -> Value {
        try known.withLock { (pins) throws(CommandFailure) in try operation(&pins) }
    }
}
