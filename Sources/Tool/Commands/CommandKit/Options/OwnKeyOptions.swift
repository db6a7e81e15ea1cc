// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import Contract
import Members
import Quorum

/// Which member runs a command: the same options on every command with a quorum file.
package struct OwnKeyOptions: OwnKeyChoices, ParsableArguments {
    @Option(
        name: [.customLong("as"), .long],
        help: ArgumentHelp(
            "Your name in the quorum, if this machine has the keys of several members.", valueName: "name"))
    package var alias: String?

    @Option(
        help: ArgumentHelp("Your secret key. (default: the one that renclave join created)", valueName: "file"),
        completion: .file())
    package var key: String?

    @Option(
        help: ArgumentHelp("Read the passphrase of your key from a file.", valueName: "file"), completion: .file())
    package var passphraseFile: String?

    /// All files that are read.
    package var files: [String?] { [key, passphraseFile] }

    /// Creates it without values, as the parser requires.
    package init() {}
}
