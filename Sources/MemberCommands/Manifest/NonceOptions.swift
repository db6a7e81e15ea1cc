// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Quorum

/// Where a member's record of nonces is.
struct StateOptions: ParsableArguments {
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

    /// Reads the record, and brings it up to date with a quorum file.
    func memory(after quorum: QuorumFile, in session: CommandSession) throws(CommandFailure) -> NonceMemory {
        var memory = try NonceMemory(
            directory: directory(in: session), allowing: .init(rollback: false, newQuorumKey: false), in: session)
        try memory.finishProposal(among: quorum.confirmed.map(\.checked), in: session)
        return memory
    }

    fileprivate func directory(in session: CommandSession) throws(CommandFailure) -> String {
        guard let directory = knownDirectory(in: session) else {
            throw .misuse(
                "There is no home directory for the record of nonces.", hint: "Name a directory with --state.")
        }
        return directory
    }

    fileprivate func knownDirectory(in session: CommandSession) -> String? {
        state ?? NonceOptions.usualDirectory(in: session)
    }
}

/// The options for a member's record of nonces, the same on every command.
struct NonceOptions: ParsableArguments {
    @OptionGroup var place: StateOptions

    @Flag(help: "Allow former members, a lower nonce, another manifest with the same nonce, and another quorum key.")
    var rollback = false

    @Flag(help: "Allow a different quorum key for a namespace that you know.")
    var newQuorumKey = false

    var state: String? { place.state }

    /// Reads the record and compares a manifest with it.
    ///
    /// - Parameter before: for a change of members, the manifest that it starts from.
    /// - Returns: the record, to remember the manifest in.
    func check(
        _ manifest: CheckedManifest, replacing before: CheckedManifest? = nil, in session: CommandSession
    ) throws(CommandFailure) -> NonceMemory {
        try requirePresentMembers(before ?? manifest, in: session)
        let memory = try memory(in: place.directory(in: session), session)
        try memory.check(manifest, in: session)
        return memory
    }

    /// Refuses members from before a change that this user has seen.
    func requirePresentMembers(_ manifest: CheckedManifest, in session: CommandSession) throws(CommandFailure) {
        guard MemberMemory(of: manifest.quorumKey, state: state, in: session).isOutdated(manifest) else { return }
        let finding = "Manifest \(manifest.nonce) has the members from before a change that you have seen."
        guard !rollback else { return session.output.remark("Warning: \(finding) Those who left count again.") }
        throw .failed(
            "\(finding) It would let those who left back in.",
            hint: "Use the newest quorum file, and restart an enclave that has the old manifest. If all members agreed "
                + "to go back, add --rollback.")
    }

    /// The record for a trial, which is compared but not changed: a trial's keys are worthless, and must not cause
    /// objections to other keys.
    ///
    /// - Returns: nil if there is no directory for a record.
    func trialMemory(in session: CommandSession) throws(CommandFailure) -> NonceMemory? {
        guard let directory = place.knownDirectory(in: session) else { return nil }
        return try memory(in: directory, session)
    }

    private func memory(in directory: String, _ session: CommandSession) throws(CommandFailure) -> NonceMemory {
        try NonceMemory(
            directory: directory,
            allowing: NonceMemory.Allowance(rollback: rollback, newQuorumKey: newQuorumKey),
            in: session
        )
    }

    /// Checks that there is a directory for the record, before anything is read.
    ///
    /// - Throws: a misuse.
    func demandDirectory(in session: CommandSession) throws(CommandFailure) {
        _ = try place.directory(in: session)
    }

    /// Where the tool remembers things.
    static func usualDirectory(in session: CommandSession) -> String? {
        // The XDG Base Directory Specification: relative paths are ignored.
        if let base = session.environment("XDG_STATE_HOME"), base.hasPrefix("/") {
            return Directory.path(of: "renclave", in: base)
        }
        guard let home = session.environment("HOME"), home.hasPrefix("/") else { return nil }
        return Directory.path(of: ".local/state/renclave", in: home)
    }
}
