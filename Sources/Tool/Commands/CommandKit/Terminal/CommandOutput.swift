// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Session

/// Writing to standard output or standard error failed.
package struct OutputError: Error {
    /// Creates the error, which has no details.
    package init() {}
}

/// Writes everything that a command prints: text, JSON, remarks and errors.
///
/// Lines may contain text from an untrusted gateway, so control characters are replaced: they could move the cursor,
/// change earlier output, or fake a line.
package struct CommandOutput: Reporter {
    /// Writes text unchanged, including its line ends.
    package typealias Sink = @Sendable (String) throws(OutputError) -> Void

    /// Whether standard output is a terminal.
    package let isTerminal: Bool
    /// The columns of that terminal, if it tells them.
    package let width: Int?
    /// Only the output of a real process has one.
    var heartbeat: Heartbeat?
    private let standardOutput: Sink
    private let standardError: Sink
    private var rewritten: @Sendable (String) -> String = { $0 }

    /// - Parameters:
    ///   - isTerminal: Whether standard output is a terminal.
    ///   - width: The columns of that terminal, if it tells them.
    ///   - standardOutput: Receives the results.
    ///   - standardError: Receives everything else.
    package init(
        isTerminal: Bool, width: Int? = nil, standardOutput: @escaping Sink, standardError: @escaping Sink
    ) {
        self.isTerminal = isTerminal
        self.width = width
        self.standardOutput = standardOutput
        self.standardError = standardError
    }

    /// The same output, which changes each line of text and each remark. JSON stays as it is.
    func rewritingLines(with change: @escaping @Sendable (String) -> String) -> CommandOutput {
        var output = self
        output.rewritten = change
        return output
    }

    /// Writes the result as text.
    package func lines(_ lines: [String]) throws(OutputError) {
        try standardOutput(lines.map { TerminalText.printable(rewritten($0)) + "\n" }.joined())
    }

    /// Starts a new version of a page that is shown repeatedly. On a terminal it replaces the previous one.
    ///
    /// - Parameter head: the first line. It is written unchanged, so it must not contain foreign text.
    package func beginScreen(headed head: String) throws(OutputError) {
        // ECMA-48: move the cursor home (CUP), then erase the screen (ED).
        try standardOutput((isTerminal ? "\u{1B}[H\u{1B}[2J" : "") + head + "\n")
    }

    /// Writes the result for a script: one JSON value without line ends.
    ///
    /// This output may reach a terminal too, so control characters are escaped. In JSON they occur only inside strings.
    package func json(_ line: String) throws(OutputError) {
        try standardOutput(TerminalText.escaped(line) + "\n")
    }

    /// Writes trusted text, such as a help page.
    package func page(_ text: String) throws(OutputError) {
        try standardOutput(text.hasSuffix("\n") ? text : text + "\n")
    }

    /// Writes a remark to standard error.
    package func remark(_ text: String) {
        toStandardError(TerminalText.printable(rewritten(text)) + "\n")
    }

    /// Records what a ``LongCommand`` is doing. That is written only after a silence.
    package func record(_ activity: Activity) { heartbeat?.record(activity) }

    /// Tells a person at a terminal what comes next. A script gets nothing.
    package func suggest(_ text: String) {
        if isTerminal { remark(text) }
    }

    /// Writes a prompt and leaves the cursor after it.
    package func prompt(_ text: String) {
        toStandardError(text)
    }

    /// Ends the line of a prompt whose answer was not echoed.
    package func endPrompt() {
        toStandardError("\n")
    }

    /// Writes the argument parser's error message.
    package func complaint(_ text: String) {
        toStandardError(text.hasSuffix("\n") ? text : text + "\n")
    }

    /// Writes why the command failed, or that its request is waiting for approval.
    ///
    /// - Parameter subject: what failed, if the command handles several things.
    package func failure(_ failure: CommandFailure, of subject: String? = nil) {
        if failure.isWaitingForApproval {
            let heading = subject.map { "\($0) is waiting for approval" } ?? "Waiting for approval"
            remark("\(heading): \(failure.sentence)")
            for step in failure.details { remark("  \(step.text)") }
            return
        }
        remark("Error: \(subject.map { "\($0): " } ?? "")\(failure.sentence)")
        for detail in failure.details {
            remark("  \(detail.label): \(detail.text)")
        }
    }

    private func toStandardError(_ text: String) {
        // If standard error cannot be written, the exit status still reports the failure.
        try? standardError(text)
    }
}
