// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Synchronization

/// A token's PIN in locked memory. After a login has failed, for whatever reason, it is never presented again.
package final class TokenPIN: Sendable {
    /// Names a file with the PIN. It is not `--passphrase-file`: a member may have a key of each kind, and a passphrase
    /// would use up one of the token's tries.
    private static let variable = "RENCLAVE_PIN_FILE"

    private let text: SecretBytes
    private let refusal = Mutex<CommandFailure?>(nil)

    /// Reads the PIN from its file, or asks for it.
    package init(for token: TokenName, isFinalTry: Bool, in session: any ToolSession) throws(CommandFailure) {
        let file = session.environment(Self.variable)
        guard file != nil || session.input.isTerminal else {
            throw .failed(
                "The token \(token) requires a PIN, but there is no terminal to enter it in.",
                hint: "Save the PIN in a file, and set \(Self.variable) to that file's path.")
        }
        if let file { try MemberFiles.requirePrivate(file, "PIN", in: session) }
        guard file == nil || !isFinalTry else {
            throw .failed(
                "One more wrong PIN will lock the token \(token), so the PIN in the file wasn't tried.",
                hint: "Unset \(Self.variable), and enter the PIN in a terminal.")
        }
        if isFinalTry { session.reporter.remark("Warning: One more wrong PIN will lock the token \(token).") }
        do throws(SecretInputError) {
            let origin = file.map { SecretOrigin($0) } ?? .terminal
            let given = try origin.read(prompt: "PIN for the token \(token) (not shown): ", in: session)
            text = try given.withBytes { (given) throws(SecretInputError) in
                try SecretBytes(locking: given.extracting(PassphraseText.range(in: given)))
            }
        } catch {
            throw error.failure(of: "The PIN")
        }
    }

    /// Lends the PIN for one login.
    package func present(to login: (borrowing Span<UInt8>) throws(CommandFailure) -> Void) throws(CommandFailure) {
        if let failure = refusal.withLock({ $0 }) { throw failure }
        do {
            try text.withBytes(login)
        } catch {
            refusal.withLock { $0 = error }
            throw error
        }
    }
}
