// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
package import Session
import TextFormats

/// Asks for confirmation at the terminal, unless `--yes` is given.
package enum Confirmation {
    /// Fails early if confirmation is needed but there is no terminal.
    ///
    /// - Parameter isGiven: whether `--yes` is given.
    package static func demandPossible(isGiven: Bool, in session: CommandSession) throws(CommandFailure) {
        guard isGiven || session.input.isTerminal else {
            throw .misuse(
                "This command asks for confirmation, but there is no terminal.",
                hint: "To skip the confirmation in a script that does its own checks, add --yes."
            )
        }
    }

    /// Asks for confirmation.
    ///
    /// - Parameter question: such as "Approve this manifest?".
    /// - Throws: ``CommandFailure`` for any answer other than `yes`.
    package static func ask(_ question: String, isGiven: Bool, in session: CommandSession) throws(CommandFailure) {
        guard isGiven || isYes("\(question) Type yes to confirm: ", in: session) else {
            throw .failed("Not confirmed. Nothing was changed.")
        }
    }

    /// Asks a question after which the command continues either way.
    package static func choose(_ question: String, in session: CommandSession) -> Bool {
        isYes("\(question) Type yes or no: ", in: session)
    }

    private static func isYes(_ prompt: String, in session: CommandSession) -> Bool {
        session.output.prompt(prompt)
        let answer = try? session.input.line(limit: SecretOrigin.limit)
        if answer == nil { session.output.endPrompt() }
        let word = (answer ?? []).filter { !SavedText.isWhiteSpace($0) }.map { $0 | 0x20 }
        return word.elementsEqual("yes".utf8)
    }
}
