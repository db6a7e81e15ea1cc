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
            "End a freeze although this proposal, which takes something away, isn't loaded. Can be repeated.",
            valueName: "id"))
    var withoutProposal: [String] = []

    /// Creates it without values, as the parser requires.
    package init() {}

    /// A short beginning could stand for a proposal that the member hasn't seen.
    package func validate() throws {
        guard withoutProposal.allSatisfy({ $0.count == InboxIdentifier.digits && $0.allSatisfy(\.isHexDigit) }) else {
            throw ValidationError("--without-proposal needs the whole ID. To list the IDs, run: renclave inbox")
        }
    }

    /// Refuses to end the freeze unless the member has named every one of these.
    package func requireNone(of removals: WaitingRemovals) throws(CommandFailure) {
        try removals.requireNone(except: withoutProposal.map { $0.lowercased() })
    }
}
