// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
import SecretMemory
package import Session
import TextFormats

/// The steps that bring an enclave from any state to the quorum key of a file.
package struct QuorumUnlocking: Sendable {
    package let address: GatewayAddress
    let nonces: any NonceChoices
    package let accepted: any AttestationChoices
    package let session: any ToolSession

    package init(
        address: GatewayAddress, nonces: any NonceChoices, accepted: any AttestationChoices, session: any ToolSession
    ) {
        self.address = address
        self.nonces = nonces
        self.accepted = accepted
        self.session = session
    }

    /// What an enclave needs next.
    package enum Need: Sendable {
        /// Nothing: it has the key.
        case loaded(EnclaveKeyReport)
        /// Shares.
        case waiting(Place)
        /// Shares, from a member who does not reach the gateway.
        case remote(Place)
    }

    /// An enclave that waits for shares.
    package struct Place: Sendable {
        /// With the approvals that the enclave had, and its document.
        package var quorum: QuorumFile
        package let manifest: ApprovedManifest
        /// The set that the enclave expects.
        let shareSet: ShareSet?
        /// Verified: shares may be encrypted to it.
        package let key: QuorumPublicKey
        package let received: Int
        /// The time of a document that another member has saved, in milliseconds since 1970.
        package var attestedAt: Int64?
    }

    /// Boots the enclave if it is empty, adds approvals that it lacks, and verifies it.
    ///
    /// - Parameter opening: a set in which the member's share opens, for an enclave that doesn't expect another yet.
    package func prepare(_ quorum: QuorumFile, opening: ShareSet? = nil) async throws -> Need {
        try await withClient { client in
            let meeting: EnclaveMeeting
            do throws(CommandFailure) {
                meeting = try await EnclaveMeeting.begin(with: client)
            } catch {
                // A gateway that answers without its enclave cannot help another member either.
                guard quorum.document != nil, !error.isGatewayRefusal else {
                    throw error
                }
                session.reporter.remark("Note: \(error.sentence)")
                session.reporter.remark(
                    "If the gateway is down, start it and run this command again. If only another member can "
                        + "reach the gateway, continue: this command prints a line for you to send to that member.")
                return .remote(try await remotePlace(quorum))
            }
            if let problem = meeting.standing.machine?.problem { session.reporter.remark("Warning: \(problem)") }
            guard let report = meeting.standing.key else {
                return .waiting(try await place(in: meeting, client, quorum, opening))
            }
            guard report.fingerprint == Hex.encode(quorum.genesis.manifest.quorumKey.fingerprint) else {
                throw CommandFailure.failed(
                    "This enclave's quorum key, \(report.fingerprint.quoted), doesn't match your quorum file.",
                    hint: "Check that --url points to the right gateway.")
            }
            if !nonces.rollback {
                try quorum.requirePlace(of: meeting.standing)
                try await meeting.requireMembers(of: quorum)
                try nonces.requirePresentMembers(quorum.present.manifest.checked, in: session)
            }
            return .loaded(report)
        }
    }

    private func place(
        in meeting: EnclaveMeeting, _ client: GatewayClient, _ quorum: QuorumFile, _ opening: ShareSet?
    ) async throws -> Place {
        var quorum = quorum
        let hash = try quorum.manifest(for: meeting.standing, allowingFormerMembers: nonces.rollback).checked.hash
        try await meeting.complete(&quorum)
        guard let manifest = quorum.manifest(withHash: hash) else { throw CommandFailure.noQuorumFile }
        let trust = try trust(manifest, in: quorum)
        let sets = quorum.shareSets(for: manifest.checked)
        if meeting.standing.sharesReceived == 0 {
            guard let shares = sets.first(where: { $0.commitments == opening?.commitments }) ?? sets.first else {
                throw CommandFailure.noShares
            }
            try await meeting.load(manifest, commitments: shares.commitmentsText)
        }
        // A server would refuse the share. An enclave in a trial may accept it.
        guard manifest.missing == 0 || !manifest.checked.level.isServer else {
            throw CommandFailure.failed(
                "The key can't be unlocked yet: \(manifest.missing) more of the members must approve it.",
                hint: "Ask the members who haven't approved it yet to run: renclave approve")
        }
        let nonce = try AttestationNonce.fresh()
        let document = try await client.attestation(nonce: nonce)
        let vouched = try await trust.setupKey(in: document, under: manifest.checked, nonce: nonce)
        let expected = try await meeting.expectedShares(among: sets)
        quorum.document = document
        quorum.expectedShares = sets.count > 1 ? expected?.identifier : nil
        return Place(
            quorum: quorum, manifest: manifest, shareSet: expected,
            key: vouched.key, received: Int(meeting.standing.sharesReceived))
    }

    /// Verifies the document that another member saved in the file.
    private func remotePlace(_ quorum: QuorumFile) async throws -> Place {
        guard let document = quorum.document, let parsed = try? AttestationDocument(parsing: document),
            let manifest = parsed.userData.flatMap({ quorum.manifest(withHash: $0) })
        else { throw CommandFailure.noQuorumFile }
        let vouching = try trust(saved: manifest, in: quorum)
        let key = try await vouching.setupKey(in: document, under: manifest.checked, nonce: nil).key
        let sets = quorum.shareSets(for: manifest.checked)
        let expected = sets.first { $0.identifier == quorum.expectedShares } ?? sets.first
        return Place(
            quorum: quorum, manifest: manifest, shareSet: expected, key: key, received: 0,
            attestedAt: Int64(clamping: parsed.timestamp))
    }

    /// A document for an earlier manifest may be left from an earlier unlock, and then says nothing about the enclave.
    /// So an objection to it must not advise the member to drop a protection.
    private func trust(
        saved manifest: ApprovedManifest, in quorum: QuorumFile
    ) throws(CommandFailure) -> EnclaveVouching {
        do throws(CommandFailure) {
            return try trust(manifest, in: quorum)
        } catch {
            guard manifest.checked.nonce < quorum.newest.checked.nonce else { throw error }
            throw CommandFailure.failed(
                "The gateway can't be reached, and the quorum file only has an enclave's attestation for the earlier "
                    + "manifest \(manifest.checked.nonce), which you no longer accept. No share was sent.",
                hint: "Run this command again once the gateway is up. If only another member can reach it, have them "
                    + "run renclave unlock and send you their file. If the members have abandoned a release, see "
                    + "docs/operating/upgrade.md.")
        }
    }

    /// A program that this member approved or used before is trusted as it is. Any other must be a trusted release: the
    /// file could be an attacker's.
    private func trust(_ manifest: ApprovedManifest, in quorum: QuorumFile) throws(CommandFailure) -> EnclaveVouching {
        try quorum.demandConfirmed(manifest)
        if !nonces.rollback { try quorum.requirePresentPlace(manifest.checked) }
        let trust = try ReleaseTrust(of: manifest.checked, accepted, in: session)
        _ = try nonces.memory(after: quorum, in: session)
        let memory = try nonces.check(manifest.checked, in: session)
        let isKnown = quorum.confirmed.contains {
            memory.knows($0.checked) && $0.checked.hasBuild(of: manifest.checked)
        }

        return isKnown ? trust.anyBuild() : trust.vouching
    }

    /// Sends shares to the enclave.
    package func give(_ shares: [ShareSealing], at place: Place) async throws -> ShareDelivery {
        try await withClient { try await ShareDelivery(shares, under: place.manifest.checked, with: $0) }
    }

    private func withClient<Value: Sendable>(
        _ body: @escaping @Sendable (GatewayClient) async throws -> Value
    ) async throws -> Value {
        try await GatewayClient.withClient(of: address, in: session, body)
    }
}

extension QuorumUnlocking.Place {
    /// The shares to send: the member's own, sealed for this enclave, and those that other members sent for it.
    ///
    /// - Parameter member: nil if only the shares of others are sent.
    package func shares(
        of member: OwnKey?, beside others: [RemoteShare],
        _ nonces: some NonceChoices, in session: any ToolSession
    ) throws(CommandFailure) -> [ShareSealing] {
        let fitting = others.filter { $0.manifestHash == manifest.checked.hash }.map(\.sealing)
        guard fitting.count == others.count else {
            throw .failed(
                "A share passed with --add is for a different enclave.",
                hint: "Send that member your current copy of the quorum file.")
        }
        guard let member else { return fitting }
        let plain = try openShare(of: member)
        var memory = try nonces.check(manifest.checked, in: session)
        let own = try ShareSealing(
            plain, alias: member.alias, pair: member.pair, ephemeralKey: key, manifest: manifest.checked, in: session)
        try memory.remember(manifest.checked, in: session)
        try memory.levels(of: manifest.checked, in: session).rememberShare(under: manifest.checked, in: session)
        return [own] + fitting
    }

    private func openShare(of member: OwnKey) throws(CommandFailure) -> SecretBytes {
        guard let shareSet, shareSet.hasShare(of: member.pair.publicKey) else { throw .noShares }
        do {
            return try shareSet.open(with: member.pair)
        } catch {
            guard !shareSet.isSigned else { throw error }
            throw .failed(
                "Your copy of the share that this enclave expects doesn't open. \(error.sentence)",
                hint: "Have all members run renclave drill, which finds shares that open. Then restart the enclave.")
        }
    }
}

extension CommandFailure {
    /// A manifest without shares, because its members have not approved it yet.
    fileprivate static var noShares: Self {
        .failed(
            "The quorum file has no shares for this manifest.",
            hint: "All members must approve the change of members first, with renclave approve.")
    }
}

extension QuorumFile {
    fileprivate func requirePlace(of standing: EnclaveStanding) throws(CommandFailure) {
        if let difference = standing.place.difference(from: present.manifest.checked, former: formerMachines) {
            throw difference
        }
    }

    /// The manifest for an enclave: the one that it has, or the newest for its build.
    package func manifest(
        for standing: EnclaveStanding, allowingFormerMembers: Bool
    ) throws(CommandFailure) -> ApprovedManifest {
        if !allowingFormerMembers { try requirePlace(of: standing) }
        if let hash = standing.manifestHash {
            if let held = manifest(withHash: hash) { return held }
            guard !abandoned.contains(where: { $0.hash == hash }) else {
                throw .failed(
                    "This enclave is using a change that your quorum file has abandoned.",
                    hint: "Restart the enclave. If the members kept that change instead, run: renclave ceremony choose")
            }
            throw .failed(
                "This enclave is using a manifest that isn't in your quorum file.",
                hint: "Pass another member's copy of the quorum file with --add, or restart the enclave.")
        }
        guard let hash = standing.applicationHash, let manifest = manifest(forApplication: hash) else {
            throw .failed(
                "The members haven't approved the build that this enclave is running.",
                hint: """
                    If this is a new release, run renclave ceremony update, then have enough members run renclave \
                    approve.
                    """)
        }
        guard allowingFormerMembers || manifest.checked.hasMembers(of: present.manifest.checked) else {
            throw .failed(
                "This enclave is running a build that was only approved before the last change of members.",
                hint: EnclaveMembers.wayToBuild)
        }
        return manifest
    }
}
