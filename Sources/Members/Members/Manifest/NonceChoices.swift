// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session

/// Where a member keeps their record of nonces.
package protocol StateChoice: Sendable {
    /// A directory; nil for the usual one.
    var state: String? { get }
}

/// What a member allows against their record of nonces.
package protocol NonceChoices: StateChoice {
    /// Whether former members, lower nonces and another quorum key are allowed.
    var rollback: Bool { get }
    /// Whether a known namespace may have another quorum key.
    var newQuorumKey: Bool { get }
}

extension StateChoice {
    /// Reads the record, and brings it up to date with a quorum file.
    package func memory(after quorum: QuorumFile, in session: any ToolSession) throws(CommandFailure) -> NonceMemory {
        var memory = try NonceMemory(
            directory: directory(in: session), allowing: .init(rollback: false, newQuorumKey: false), in: session)
        try memory.finishProposal(among: quorum.confirmed.map(\.checked), in: session)
        try memory.forgetOutdatedProposal(in: quorum, session)
        return memory
    }

    fileprivate func directory(in session: any ToolSession) throws(CommandFailure) -> String {
        guard let directory = knownDirectory(in: session) else {
            throw .misuse(
                "Can't store the record of nonces because there is no home directory.",
                hint: "Specify a directory with --state.")
        }
        return directory
    }

    fileprivate func knownDirectory(in session: any ToolSession) -> String? {
        state ?? session.stateDirectory
    }
}

extension NonceChoices {
    /// Reads the record and compares a manifest with it.
    ///
    /// - Parameter before: for a change of members, the manifest that it starts from.
    /// - Returns: the record, to remember the manifest in.
    package func check(
        _ manifest: CheckedManifest, replacing before: CheckedManifest? = nil, in session: any ToolSession
    ) throws(CommandFailure) -> NonceMemory {
        try requirePresentMembers(before ?? manifest, in: session)
        let memory = try memory(in: directory(in: session), session)
        try memory.check(manifest, in: session)
        return memory
    }

    /// Refuses members from before a change that this user has seen.
    package func requirePresentMembers(_ manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure)
    {
        guard try MemberMemory(of: manifest.quorumKey, state: state, in: session).isOutdated(manifest) else { return }
        let finding = "Manifest \(manifest.nonce) predates a change of members that you have already seen."
        guard !rollback else {
            return session.reporter.remark("Warning: \(finding) Removed members will count as members again.")
        }
        throw .failed(
            "\(finding) Using it would let removed members back in.",
            hint: "Use the latest quorum file, and restart any enclave that has the old manifest. If all members "
                + "agreed to roll back, add --rollback.")
    }

    /// The record for a trial, which is compared but not changed: a trial's keys are worthless, and must not cause
    /// objections to other keys.
    ///
    /// - Returns: nil if there is no directory for a record.
    package func trialMemory(in session: any ToolSession) throws(CommandFailure) -> NonceMemory? {
        guard let directory = knownDirectory(in: session) else { return nil }
        return try memory(in: directory, session)
    }

    private func memory(in directory: String, _ session: any ToolSession) throws(CommandFailure) -> NonceMemory {
        try NonceMemory(
            directory: directory,
            allowing: NonceMemory.Allowance(rollback: rollback, newQuorumKey: newQuorumKey),
            in: session
        )
    }

    /// Checks that there is a directory for the record, before anything is read.
    ///
    /// - Throws: a misuse.
    package func demandDirectory(in session: any ToolSession) throws(CommandFailure) {
        _ = try directory(in: session)
    }
}
