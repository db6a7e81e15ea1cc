// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import GatewayAccess
package import Members
import QuotedText
package import Session

/// The quorum file of a member's command. A file that is named travels by hand. The member's own copy travels through
/// the gateway.
package struct QuorumFileArgument: ParsableArguments {
    @Argument(help: "The quorum file. (default: your own, which is updated through the gateway)", completion: .file())
    package var file: String?

    /// For the end of a command in a hint: a space and the file, if it was named.
    package var word: String { file.map { " \($0.shellWord)" } ?? "" }

    /// The named file, or else the member's own.
    package func path(in session: CommandSession) throws(CommandFailure) -> String {
        if let file { return file }
        guard let path = try QuorumOptions.ownPath(in: session) else {
            throw .misuse(
                "You don't have a verified quorum file yet.",
                hint: "Specify the quorum file. Or, if you joined with an invitation, run: renclave approve")
        }
        return path
    }

    /// The member's own copy, brought up to date; nil if a file is named.
    package func ownCopy(through address: GatewayAddress, in session: CommandSession) async throws -> QuorumCopy? {
        guard file == nil else { return nil }
        return try await Synchronization(of: path(in: session), through: address, in: session).copy
    }

    /// Reads the named file, or the member's own copy after bringing it up to date.
    package func read(through address: GatewayAddress, in session: CommandSession) async throws -> QuorumFile {
        _ = try await ownCopy(through: address, in: session)
        let quorum = try QuorumFile.read(path(in: session), in: session)
        if file != nil { MemberFolder.updateOwn(with: quorum, in: session) }
        return quorum
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
