// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// The hardware tokens that a command uses. It asks for each PIN once, however often the command reads a key.
///
/// Each operation has a login of its own. So no token stays unlocked while the member reads, and a token that was
/// plugged in again works.
package final class HardwareTokens: Sendable {
    /// The lock also keeps operations apart: a module can be initialized only once at a time.
    private let pins = Mutex<[TokenName: TokenPIN]>([:])

    /// Knows no PIN yet.
    package init() {}

    /// The tokens that are plugged in.
    func names(module path: String) throws(CommandFailure) -> [TokenName] {
        try pins.withLock { (_) throws(CommandFailure) in
            let module = try TokenModule(path: path)
            defer { module.finalize() }
            return try module.slots().map(\.name)
        }
    }

    /// Logs in to a token for one operation.
    func withLogin<Value: Sendable>(
        to name: TokenName, module path: String, writes: Bool = false, in session: CommandSession,
        _ operation: (TokenSession) throws(CommandFailure) -> Value
    ) throws(CommandFailure) -> Value {
        try pins.withLock { (pins) throws(CommandFailure) in
            var module = try TokenModule(path: path)
            defer { module.finalize() }
            let slot = try module.slot(of: name)
            let pin: TokenPIN
            if let known = pins[name] { pin = known } else { pin = try TokenPIN(for: slot, in: session) }
            pins[name] = pin
            return try operation(TokenSession(&module, slot: slot, pin: pin, writes: writes))
        }
    }
}
