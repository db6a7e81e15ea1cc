// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// Why a command failed, in words for a person.
///
/// It never repeats a phrase, a passphrase, or the name of a file that should contain one: a secret typed in the wrong
/// place must not appear in an error.
package struct CommandFailure: Error, Equatable {
    /// The failures that code tells apart. The sentence and the details are only for display.
    package enum Cause: Equatable, Sendable {
        /// A gateway was reached, and responded with an error. The reason is nil if this release doesn't know it.
        case gatewayRefusal(Reason?)
        /// Nothing is wrong, and the request only needs approvals. It is shown as a status, not as an error.
        case waitingForApproval
        /// Rules have an approver who doesn't fit the members.
        case unfitApprover(name: String)
        case other
    }

    /// A line below the sentence.
    package struct Detail: Equatable {
        package let label: String
        package let text: String
        fileprivate private(set) var isHint = false

        /// A line other than the hint.
        package init(label: String, text: String) {
            self.label = label
            self.text = text
        }

        /// The line that says what to do next.
        package static func hint(_ text: String) -> Detail {
            var detail = Detail(label: "hint", text: text)
            detail.isHint = true
            return detail
        }
    }

    package let status: CommandStatus
    package let cause: Cause
    /// One sentence.
    package let sentence: String
    package let details: [Detail]

    private init(_ status: CommandStatus, _ sentence: String, _ details: [Detail], cause: Cause) {
        self.status = status
        self.cause = cause
        self.sentence = sentence
        self.details = details
    }

    /// What to do next.
    package var hint: String? { details.first(where: \.isHint)?.text }

    /// Whether the request only needs approvals.
    package var isWaitingForApproval: Bool { cause == .waitingForApproval }

    /// Whether a gateway was reached, and responded with an error.
    package var isGatewayRefusal: Bool {
        if case .gatewayRefusal = cause { true } else { false }
    }

    /// Wrong usage.
    package static func misuse(_ sentence: String, hint: String? = nil) -> Self {
        Self(.misuse, sentence, hint.map { [.hint($0)] } ?? [], cause: .other)
    }

    /// The command failed.
    package static func failed(_ sentence: String, hint: String? = nil, cause: Cause = .other) -> Self {
        Self(.failed, sentence, hint.map { [.hint($0)] } ?? [], cause: cause)
    }

    /// The request is waiting for approvals. The exit status is that of a failure, because there is no result yet.
    ///
    /// - Parameter steps: what to do next, one line each.
    package static func waitingForApproval(_ sentence: String, next steps: [String]) -> Self {
        Self(.failed, sentence, steps.map { Detail(label: "next", text: $0) }, cause: .waitingForApproval)
    }

    /// A failure with several lines of detail, such as a gateway's error.
    package static func refused(_ sentence: String, details: [Detail], cause: Cause = .other) -> Self {
        Self(.failed, sentence, details, cause: cause)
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
