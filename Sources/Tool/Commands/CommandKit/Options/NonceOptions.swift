// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Quorum

/// Where a member's record of nonces is.
struct StateOptions: StateChoice, ParsableArguments {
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
    var state: String?
}

/// The options for a member's record of nonces, the same on every command.
struct NonceOptions: NonceChoices, ParsableArguments {
    @OptionGroup var place: StateOptions

    @Flag(help: "Allow former members, a lower nonce, another manifest with the same nonce, and another quorum key.")
    var rollback = false

    @Flag(help: "Allow a different quorum key for a namespace that you know.")
    var newQuorumKey = false

    var state: String? { place.state }
}
