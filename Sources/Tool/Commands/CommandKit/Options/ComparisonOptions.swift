// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import GatewayAccess
import QuotedText
package import Session

/// How a person confirms something that came through the gateway: by comparing it with its owner.
package struct ComparisonOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "For scripts: the eight words or wallet address that the owner read to you. Can be repeated. For "
                + "several members, use NAME=WORDS.",
            valueName: "text"))
    package var words: [String] = []

    /// Requires that the owner has the same words.
    ///
    /// - Parameters:
    ///   - subject: such as `the key of "dave"`.
    ///   - source: where the owner sees them, such as `renclave join showed to "dave"`.
    package func confirm(
        _ spoken: SpokenWords, of subject: String, source: String, in session: CommandSession
    ) throws(CommandFailure) {
        try confirm(("words", spoken.text), matching: spoken.match, of: subject, source: source, in: session)
    }

    /// The options that speak of one member. Among several, words without a name would let a gateway swap their keys.
    package func about(_ name: String, isAlone: Bool) throws(CommandFailure) -> ComparisonOptions {
        var own = self
        own.words = words.filter { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
        if isAlone { own.words += words.filter { !$0.contains("=") } }
        guard words.isEmpty || !own.words.isEmpty else {
            throw .misuse(
                "--words is missing for \(name.quoted).", hint: "Add --words \("\(name)=THE WORDS".shellWord)")
        }
        return own
    }

    /// Requires that the owner has the same address.
    package func confirm(
        address: String, of subject: String, source: String, in session: CommandSession
    ) throws(CommandFailure) {
        // Only Ethereum's addresses mean the same in lower case.
        func isSame(_ given: String) -> Bool {
            given == address || address.hasPrefix("0x") && given.lowercased() == address.lowercased()
        }
        try confirm(("address", address), matching: isSame, of: subject, source: source, in: session)
    }

    private func confirm(
        _ shown: (noun: String, text: String), matching isSame: (String) -> Bool, of subject: String, source: String,
        in session: CommandSession
    ) throws(CommandFailure) {
        guard words.isEmpty else {
            guard !words.contains(where: isSame) else { return }
            throw .failed(
                "--words doesn't match the \(shown.noun) that the gateway has for \(subject). Nothing was changed.",
                hint: """
                    Add --words with the \(shown.noun) that \(source). If you already did, something may have been \
                    replaced at the gateway: find out by whom.
                    """)
        }
        guard session.input.isTerminal else {
            throw .misuse(
                "You must confirm the \(shown.noun) of \(subject), but there is no terminal to ask in.",
                hint: "Add --words with the \(shown.noun) that \(source).")
        }
        session.output.remark("Compare the \(shown.noun) of \(subject), in person or by phone:")
        session.output.remark("    \(shown.text)")
        try Confirmation.ask("Is that exactly what \(source)?", isGiven: false, in: session)
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
