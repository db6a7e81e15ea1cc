// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session

/// The hardware tokens that hold members' keys.
///
/// Each operation has a login of its own. So no token stays unlocked while the member reads, and a token that was
/// plugged in again works.
enum HardwareTokens {
    /// The tokens that are plugged in.
    static func names(module path: String, in session: any ToolSession) throws(CommandFailure) -> [TokenName] {
        try session.pins.exclusively { (_) throws(CommandFailure) in
            let module = try TokenModule(path: path)
            defer { module.finalize() }
            return try module.slots().map(\.name)
        }
    }

    /// Logs in to a token for one operation.
    static func withLogin<Value: Sendable>(
        to name: TokenName, module path: String, writes: Bool = false, in session: any ToolSession,
        _ operation: (TokenSession) throws(CommandFailure) -> Value
    ) throws(CommandFailure) -> Value {
        try session.pins.exclusively { (pins) throws(CommandFailure) in
            var module = try TokenModule(path: path)
            defer { module.finalize() }
            let slot = try module.slot(of: name)
            let pin: TokenPIN
            if let known = pins[name] {
                pin = known
            } else {
                pin = try TokenPIN(for: slot.name, isFinalTry: slot.isFinalTry, in: session)
            }
            pins[name] = pin
            return try operation(TokenSession(&module, slot: slot, pin: pin, writes: writes))
        }
    }
}
