// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// Why a command failed, in words for a person.
///
/// It never repeats a phrase, a passphrase, or the name of a file that should contain one: a secret typed in the wrong
/// place must not appear in an error.
package struct CommandFailure: Error, Equatable {
    /// A line below the sentence, such as `hint`.
    package struct Detail: Equatable {
        package let label: String
        package let text: String

        /// A line below the sentence, such as a hint.
        package init(label: String, text: String) {
            self.label = label
            self.text = text
        }
    }

    package let status: CommandStatus
    /// One sentence.
    package let sentence: String
    package let details: [Detail]
    /// Whether nothing is wrong, and the request only needs approvals. It is then shown as a status, not as an error.
    package let isWaitingForApproval: Bool

    private init(_ status: CommandStatus, _ sentence: String, _ details: [Detail], isWaiting: Bool = false) {
        self.status = status
        self.sentence = sentence
        self.details = details
        isWaitingForApproval = isWaiting
    }

    /// Wrong usage.
    package static func misuse(_ sentence: String, hint: String? = nil) -> Self {
        Self(.misuse, sentence, hint.map { [Detail(label: "hint", text: $0)] } ?? [])
    }

    /// The command failed.
    package static func failed(_ sentence: String, hint: String? = nil) -> Self {
        Self(.failed, sentence, hint.map { [Detail(label: "hint", text: $0)] } ?? [])
    }

    /// The request is waiting for approvals. The exit status is that of a failure, because there is no result yet.
    ///
    /// - Parameter steps: what to do next, one line each.
    package static func waitingForApproval(_ sentence: String, next steps: [String]) -> Self {
        Self(.failed, sentence, steps.map { Detail(label: "next", text: $0) }, isWaiting: true)
    }

    /// The gateway refused; the details come from it.
    package static func refused(_ sentence: String, details: [Detail]) -> Self {
        Self(.failed, sentence, details)
    }
}

/// How a command ended, as the shell sees it.
package enum CommandStatus: Int32, Sendable {
    /// Success; if the command answers a question, the answer is "yes".
    case done = 0
    /// Refused by the gateway, failed, or answered with "no".
    case failed = 1
    /// Wrong usage: nothing was sent to the gateway.
    case misuse = 2
    /// A check has found nothing wrong, but could not look at everything.
    case incomplete = 3
}

extension CommandFailure {
    /// Runs code that the tool shares with the enclave, and puts its errors into words.
    package static func explaining<Value>(_ body: () throws -> Value) throws(CommandFailure) -> Value {
        do {
            return try body()
        } catch let refusal as RequestError {
            throw .failed(refusal.message, hint: refusal.hint)
        } catch {
            throw error as? CommandFailure
                ?? .failed(
                    "This machine cannot work with secrets.",
                    hint: "To see how much memory may be locked, run: ulimit -l")
        }
    }
}
