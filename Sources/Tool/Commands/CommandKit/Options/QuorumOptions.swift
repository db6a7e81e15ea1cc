// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import GatewayAccess
package import Members
package import Quorum
package import Session
package import VerifiedLog

/// The user's own copy of the quorum file, with which a command compares what it is told.
package struct QuorumOptions: ParsableArguments {
    private static let variable = "RENCLAVE_QUORUM"

    @Option(
        name: [.long, .customLong("manifest")],
        help: ArgumentHelp(
            "Your quorum file or manifest. (default: \(variable), or the one in your profile)", valueName: "file"),
        completion: .file())
    package var quorum: String?

    /// The error for a command that requires a quorum file and has none.
    package static var missing: CommandFailure {
        .misuse(
            "A quorum file is required to verify the enclave. Pass it with --quorum or set \(variable).",
            hint: "If you have an invitation, renclave status shows how to get the file.")
    }

    /// Synchronizes, and returns the newest manifest that the members stand behind; nil if no file is named.
    package func manifest(in session: CommandSession) async throws(CommandFailure) -> CheckedManifest? {
        try await manifests(in: session).last
    }

    /// Synchronizes, and returns all manifests that the members stand behind, the oldest first.
    package func manifests(in session: CommandSession) async throws(CommandFailure) -> [CheckedManifest] {
        await synchronize(in: session)
        return try savedManifests(in: session)
    }

    /// Synchronizes, and returns the manifests with which a log is read.
    ///
    /// - Parameter address: nil unless the log is fetched.
    package func logManifests(
        beside companions: LogCompanions, at address: GatewayAddress?, in session: CommandSession
    ) async throws(CommandFailure) -> LogManifests {
        let own = try await manifests(in: session)
        guard !own.isEmpty else { throw Self.missing }
        return await LogManifests(
            own: own, file: savedFile(in: session)?.file, beside: companions, at: address, in: session)
    }

    /// The last of ``savedManifests(in:)``.
    package func savedManifest(in session: CommandSession) throws(CommandFailure) -> CheckedManifest? {
        try savedManifests(in: session).last
    }

    /// For a command that has already synchronized or only edits a file. A caller has a ``follower(accepting:in:)``.
    package func savedManifests(in session: CommandSession) throws(CommandFailure) -> [CheckedManifest] {
        guard let bytes = try bytes(in: session) else { return [] }
        guard let file = try? QuorumFile(bytes, in: session) else { return [try OfferedManifest(bytes).checked()] }
        return try file.confirmed.dropLast().map(\.checked) + [file.presentManifest(in: session).checked]
    }

    /// The same as ``savedManifest(in:)``, but a damaged record of members gives only a warning.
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

    /// The file that the environment or the profile names. The latter must have the profile's key.
    package static func ownPath(in session: CommandSession) throws(CommandFailure) -> String? {
        if let path = session.environment(variable) { return path }
        guard let profile = try Profiles(in: session).current(), try profile.quorumFile(in: session) != nil else {
            return nil
        }
        return profile.quorum?.path
    }

    /// Synchronizes with the gateway to which the user has an invitation. A failure gives a warning, because it
    /// must not stop a freeze or a command that works offline.
    ///
    /// - Returns: nil after a failure, without an invitation, and unless the file is a quorum file. Reading it reports
    ///   what is wrong.
    @discardableResult
    package func synchronize(deliveringFreezes: Bool = true, in session: CommandSession) async -> Synchronization? {
        guard let (path, file) = savedFile(in: session) else { return nil }
        do {
            if !file.isEarlier, let address = try Profiles(in: session).invitedAddress() {
                return try await Synchronization(
                    of: path, through: address, deliveringFreezes: deliveringFreezes, in: session)
            }
        } catch {
            let failure = error as? CommandFailure
            let warning = "Warning: Couldn't synchronize with the gateway, so your quorum file may be out of date."
            session.output.remark(
                [warning, failure?.sentence, failure?.hint].compactMap(\.self).joined(separator: " "))
        }
        MemberFolder.updateOwn(with: file, in: session)
        return nil
    }

    /// nil unless it's a quorum file that can be read again, which a pipe can't.
    package func savedFile(in session: CommandSession) -> (path: String, file: QuorumFile)? {
        guard let path = try? quorum ?? Self.ownPath(in: session), MemberFiles.isRegular(path),
            let file = try? QuorumFile.read(path, in: session)
        else { return nil }
        return (path, file)
    }

    /// For a paying program, which follows changes only as its enclave does; nil unless the file is a quorum file.
    package func follower(
        accepting accepted: AttestationOptions, in session: CommandSession
    ) throws(CommandFailure) -> QuorumFollower<AttestationOptions>? {
        guard let path = path(in: session), MemberFiles.isRegular(path),
            let file = try? QuorumFile.read(path, in: session)
        else { return nil }
        let isOwn = namedPath(in: session) == nil
        return try QuorumFollower(file, savedAt: isOwn ? path : nil, accepted: accepted, in: session)
    }

    private func namedPath(in session: CommandSession) -> String? { quorum ?? session.environment(Self.variable) }

    /// Creates it without values, as the parser requires.
    package init() {}
}
