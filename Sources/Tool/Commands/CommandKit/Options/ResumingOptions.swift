// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import Members
package import Session

/// What a member says to end a freeze although a proposal waits, the same on every command that can end one.
package struct ResumingOptions: ParsableArguments {
    @Option(
        parsing: .singleValue,
        help: ArgumentHelp(
            "End a freeze although this proposal, which takes something away, is pending. Can be repeated.",
            valueName: "id"))
    var withoutProposal: [String] = []

    /// Creates it without values, as the parser requires.
    package init() {}

    /// Refuses to end the freeze unless the member has named every one of these by its whole ID.
    package func requireNone(of removals: WaitingRemovals) throws(CommandFailure) {
        try removals.requireNone(except: withoutProposal.map { $0.lowercased() })
    }
}
