// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
import GatewayAccess
import Members
package import Quorum
package import Session

/// The user's own copy of the quorum file, with which a command compares what it is told.
package struct QuorumOptions: ParsableArguments {
    private static let variable = "RENCLAVE_QUORUM"

    @Option(
        name: [.long, .customLong("manifest")],
        help: ArgumentHelp(
            "Your quorum file or manifest. (default: \(variable), else your profile's)", valueName: "file"),
        completion: .file())
    package var quorum: String?

    /// The error for a command that requires a quorum file and has none.
    package static var missing: CommandFailure {
        .misuse("Name your quorum file with --quorum or in \(variable), so that the enclave can be verified.")
    }

    /// The newest manifest that the members stand behind; nil if no file is named.
    package func manifest(in session: CommandSession) throws(CommandFailure) -> CheckedManifest? {
        try manifests(in: session).last
    }

    /// All manifests that the members stand behind, the oldest first.
    package func manifests(in session: CommandSession) throws(CommandFailure) -> [CheckedManifest] {
        guard let bytes = try bytes(in: session) else { return [] }
        guard let file = try? QuorumFile(bytes, in: session) else { return [try OfferedManifest(bytes).checked()] }
        return try file.confirmed.dropLast().map(\.checked) + [file.presentManifest(in: session).checked]
    }

    /// The same as ``manifest(in:)``, but a damaged record of members gives only a warning.
    package func manifestForEmergency(in session: CommandSession) throws(CommandFailure) -> CheckedManifest? {
        guard let bytes = try bytes(in: session) else { return nil }
        guard let file = try? QuorumFile(bytes, in: session) else { return try OfferedManifest(bytes).checked() }
        do {
            return try file.presentManifest(in: session).checked
        } catch {
            session.output.remark("Warning: \(error.sentence)")
            return file.present.manifest.checked
        }
    }

    /// The content of the file; nil if none is named.
    package func bytes(in session: CommandSession) throws(CommandFailure) -> [UInt8]? {
        if let path = namedPath(in: session) { return try MemberFiles.read(path, "manifest", in: session) }
        return try Profiles(in: session).current()?.quorumFile(in: session)
    }

    /// The file that the option, the environment or the profile names.
    package func path(in session: CommandSession) -> String? {
        namedPath(in: session) ?? (try? Profiles(in: session).current())?.quorum?.path
    }

    private func namedPath(in session: CommandSession) -> String? { quorum ?? session.environment(Self.variable) }

    /// Creates it without values, as the parser requires.
    package init() {}
}
