// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory
package import Session

/// A passphrase for a new seed or key file.
package enum NewPassphrase {
    /// Reads the passphrase, if one is requested, and points out what is easily overlooked in it.
    ///
    /// - Parameters:
    ///   - file: A path, or `-` for standard input.
    ///   - prompt: Whether to ask at the terminal.
    /// - Returns: UTF-8, not empty.
    package static func read(
        file: String?, prompt: Bool, in session: CommandSession
    ) throws(CommandFailure) -> SecretBytes? {
        let passphrase: SecretBytes
        switch file.map({ SecretOrigin($0) }) {
        case .standardInput where session.input.isTerminal:
            passphrase = try ask(in: session)
        case .some(let origin):
            passphrase = try read(origin, prompt: "", in: session)
        case .none where !prompt:
            return nil
        case .none:
            try demandTerminal(in: session)
            passphrase = try ask(in: session)
        }
        for remark in passphrase.withBytes({ PassphraseText.remarks(on: $0) }) {
            session.output.remark("Note: \(remark)")
        }
        return passphrase
    }

    /// Fails if there is no terminal to ask at.
    ///
    /// - Throws: a misuse.
    package static func demandTerminal(in session: CommandSession) throws(CommandFailure) {
        guard session.input.isTerminal else {
            throw .misuse(
                "--passphrase-prompt needs a terminal.",
                hint: "Use --passphrase-file FILE instead, or --passphrase-file - for standard input."
            )
        }
    }

    /// Asks twice, because nobody could restore a seed whose passphrase has a typing error.
    private static func ask(in session: CommandSession) throws(CommandFailure) -> SecretBytes {
        let first = try read(.terminal, prompt: "Passphrase (not shown): ", in: session)
        let second = try read(.terminal, prompt: "Repeat the passphrase: ", in: session)
        let areEqual = first.withBytes { first in second.withBytes { ConstantTime.equal(first, $0) } }
        guard areEqual else { throw .failed("The passphrases don't match. Nothing was changed.") }
        return first
    }

    private static func read(
        _ origin: SecretOrigin,
        prompt: String,
        in session: CommandSession
    ) throws(CommandFailure) -> SecretBytes {
        do {
            let given = try origin.read(prompt: prompt, in: session)
            return try given.withBytes { given throws(SecretInputError) in
                try SecretBytes(locking: given.extracting(PassphraseText.range(in: given)))
            }
        } catch {
            throw error.failure(of: "The passphrase")
        }
    }
}
