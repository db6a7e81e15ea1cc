// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Members
import Quorum

/// Where a member's record of nonces is.
package struct StateOptions: StateChoice, ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            The directory that stores the highest nonce of each namespace. (default: $XDG_STATE_HOME/renclave, else \
            ~/.local/state/renclave)
            """,
            valueName: "directory"
        ),
        completion: .directory
    )
    package var state: String?

    /// Creates it without values, as the parser requires.
    package init() {}
}

/// The options for a member's record of nonces, the same on every command.
package struct NonceOptions: NonceChoices, ParsableArguments {
    @OptionGroup package var place: StateOptions

    @Flag(
        help:
            "Allow former members, a lower nonce, a different manifest with the same nonce, and a different quorum key."
    )
    package var rollback = false

    @Flag(help: "Allow a different quorum key for a namespace that you have used before.")
    var newQuorumKey = false

    package var state: String? { place.state }

    /// Creates it without values, as the parser requires.
    package init() {}
}
