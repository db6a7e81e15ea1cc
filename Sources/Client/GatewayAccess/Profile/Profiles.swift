// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
package import Quorum
import QuotedText
package import Session

/// A user's profiles: the file `profile.json` in each quorum's folder of the ``DataFolder``.
package struct Profiles: Sendable {
    /// The environment variable that chooses a profile. If it is empty, no profile is used.
    package static let variable = "RENCLAVE_PROFILE"

    private let session: any ToolSession
    /// nil without a home directory.
    private let data: DataFolder?

    package init(in session: any ToolSession) {
        self.session = session
        data = try? DataFolder(in: session)
    }

    /// In alphabetical order.
    package var names: [String] {
        (data?.quorums ?? []).filter { name in (try? MemberFiles.exists(path(of: name))) == true }
    }

    /// Where a profile is, or would be.
    package func path(of name: String) throws(CommandFailure) -> String {
        guard KeyName(name) != nil else { throw .misuse("A profile name \(KeyName.rule).") }
        guard let data else {
            throw .misuse("Can't find a home directory for your profiles.", hint: "Set the HOME environment variable.")
        }
        return Directory.path(of: "profile.json", in: data.folder(of: name))
    }

    /// - Throws: ``CommandFailure`` if it is missing, damaged, or open to other users.
    package func read(_ name: String) throws(CommandFailure) -> Profile {
        let path = try existingPath(of: name)
        guard !MemberFiles.isOpenToOthers(path) else {
            throw .failed(
                "Other users have access to the tokens in your profile.", hint: "Run: chmod 600 \(path.shellWord)")
        }
        let bytes = try MemberFiles.read(path, "profile", in: session)
        do {
            return try Profile(named: name, bytes).restored(in: StagedFile.directory(of: path))
        } catch {
            throw .failed(
                "The profile \(path) cannot be used. \(error.sentence)",
                hint: "To start again with an invitation, run: renclave profile remove \(name.shellWord)")
        }
    }

    private func existingPath(of name: String) throws(CommandFailure) -> String {
        let path = try path(of: name)
        guard MemberFiles.exists(path) else {
            throw .misuse(
                "You don't have a profile named \(name.quoted).",
                hint: "To list your profiles, run: renclave profile list")
        }
        return path
    }
}

// MARK: Choosing

extension Profiles {
    /// The profile of this command: the one with the named gateway, or else the only one.
    ///
    /// - Throws: a misuse if several fit.
    package func current() throws(CommandFailure) -> Profile? {
        guard let named = session.environment(GatewayAddress.variable) else { return try only(of: candidates()) }
        guard let address = GatewayAddress(named) else { return nil }
        return try profile(for: address)
    }

    /// The invitation to the gateway that a command calls if none is named.
    package func standardInvitation() throws(CommandFailure) -> Invitation? {
        if let profile = try only(of: candidates()) { return profile.gateways.first }
        return try installed()
    }

    /// The invitation for exactly this address.
    package func invitation(for address: GatewayAddress) throws(CommandFailure) -> Invitation? {
        if let profile = try profile(for: address) { return profile.invitation(for: address) }
        return try installed().flatMap { $0.isFor(address) ? $0 : nil }
    }

    /// The gateway of this command, if the user has an invitation to it.
    package func invitedAddress() throws(CommandFailure) -> GatewayAddress? {
        guard let named = session.environment(GatewayAddress.variable) else { return try standardInvitation()?.address }
        guard let address = GatewayAddress(named) else { return nil }
        return try invitation(for: address)?.address
    }

    /// Where `renclave join` keeps the secret key of a caller.
    package func callerKeyPath(in profile: String, name: String) throws(CommandFailure) -> String {
        Directory.path(of: "\(name).pem", in: StagedFile.directory(of: try path(of: profile)))
    }

    /// That key, if this user has joined as a caller.
    package var callerKey: String? {
        guard let profile = try? current() else { return nil }
        return profile.gateways.compactMap { try? callerKeyPath(in: profile.name, name: $0.name) }
            .first(where: MemberFiles.exists)
    }

    private func profile(for address: GatewayAddress) throws(CommandFailure) -> Profile? {
        try only(of: candidates().filter { $0.invitation(for: address) != nil })
    }

    private func candidates() throws(CommandFailure) -> [Profile] {
        guard let chosen = session.environment(Self.variable) else { return try names.map(read) }
        return chosen.isEmpty ? [] : [try read(chosen)]
    }

    private func only(of profiles: [Profile]) throws(CommandFailure) -> Profile? {
        guard profiles.count <= 1 else {
            throw .misuse(
                "More than one of your profiles matches: \(profiles.map(\.name.quoted).joined(separator: ", ")).",
                hint: "Choose one: \(Self.variable)=NAME renclave …")
        }
        return profiles.first
    }

    /// The invitation of a server's administrator, if this user may read it.
    private func installed() throws(CommandFailure) -> Invitation? {
        guard session.environment(Self.variable) == nil,
            let bytes = try? MemberFiles.read(Invitation.installedFile, "invitation", in: session)
        else { return nil }
        do {
            return try Invitation(bytes)
        } catch {
            throw .failed(
                "\(Invitation.installedFile) cannot be used. \(error.sentence)",
                hint: "Replace it with a new one from renclave server invite.")
        }
    }
}

// MARK: Changing

extension Profiles {
    /// Changes or creates a profile in one step, so that two commands at once lose nothing.
    package func change(
        _ name: String, _ edit: (inout Profile) throws(CommandFailure) -> Void
    ) throws(CommandFailure) -> Profile {
        let path = try path(of: name)
        try Directory.make(StagedFile.directory(of: path))
        let lock = try FileLock(directoryOf: path)
        defer { lock.release() }
        let exists = MemberFiles.exists(path)
        var profile = exists ? try read(name) : Profile(name: name)
        try edit(&profile)
        let text = profile.text
        try StagedFile(text.span, for: path, mode: 0o600).publish(replacing: exists)
        return profile
    }

    /// Removes a profile, also a damaged one. The keys beside it stay.
    package func remove(_ name: String) throws(CommandFailure) {
        let path = try existingPath(of: name)
        // The path is copied for the call.
        guard unsafe unlink(path) == 0 else { throw .system("\(path) cannot be removed", errno) }
    }

    /// Lets the current profile use the copy that the tool keeps beside it, once the user has confirmed its words.
    package func keep(_ path: String, of key: QuorumPublicKey) throws(CommandFailure) {
        guard let known = try current(), known.quorum?.path != path,
            StagedFile.directory(of: path) == StagedFile.directory(of: try self.path(of: known.name))
        else { return }
        _ = try change(known.name) { profile throws(CommandFailure) in try profile.link(path, of: key) }
    }

    /// Remembers a quorum file whose words the user has confirmed, if the current profile has that quorum's name and no
    /// other key. The approval is already given, so a failure is only a warning.
    package func remember(approved path: String, _ manifest: CheckedManifest) {
        do throws(CommandFailure) {
            guard let known = try current() else { return }
            let fits =
                known.quorum.map { $0.key == manifest.quorumKey.fingerprint }
                ?? (known.name == manifest.manifest.namespace.name)
            guard fits else {
                return session.reporter.remark(
                    "Note: Your profile \(known.name.quoted) is for a different quorum. To switch it to this "
                        + "file, run: renclave profile add \(known.name.shellWord) --quorum \(path.shellWord)")
            }
            let profile = try change(known.name) { profile throws(CommandFailure) in
                try profile.link(path, of: manifest.quorumKey)
            }
            if profile != known {
                session.reporter.remark("Saved the location of \(path) in your profile. Don't move the file.")
            }
        } catch {
            session.reporter.remark("Warning: Couldn't save this file's location in your profile. \(error.sentence)")
        }
    }
}
