// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import Members
package import Quorum
import QuotedText
package import Session

/// A member's secret key and name. Every command that signs has the same options.
package struct MemberKeyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Your secret key, or - for standard input.", valueName: "file"),
        completion: .file()
    )
    package var key: String

    @Option(
        help: ArgumentHelp("Read the passphrase of the key from a file.", valueName: "file"),
        completion: .file()
    )
    package var passphraseFile: String?

    @Option(help: ArgumentHelp("Your name in the manifest.", valueName: "name"))
    package var alias: String

    /// Reads the key and checks that it belongs to the member with this alias.
    ///
    /// - Parameter role: what the members are, such as "manifest set".
    package func read(
        for members: CheckedMembers,
        _ role: String,
        in session: CommandSession
    ) throws(CommandFailure) -> MemberKey {
        guard let index = members.index(ofAlias: alias) else {
            throw .failed(
                "\(alias.quoted) isn't a member of the \(role). To see the members, run: renclave manifest show FILE")
        }
        let pair = try KeyFile.read(key, passphraseFile: passphraseFile, in: session)
        guard pair.publicKey == members.keys[index] else {
            throw .failed("Your key doesn't match the key for \(alias.quoted) in the \(role). Check --key and --alias.")
        }
        return pair
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
