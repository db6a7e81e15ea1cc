// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import GatewayAccess
import Protocol
import Quorum
package import Session
import TextFormats

/// A user's own quorum file, kept up to date through a gateway. The file on the disk gains only what its members have
/// signed, or what this user has approved.
package struct QuorumCopy: Sendable {
    package var file: QuorumFile
    package let path: String
    package private(set) var uploads: Result<Uploads, CommandFailure>
    /// The same file with each of the open proposals.
    package private(set) var proposals: [QuorumFile] = []
    /// What the gateway's copies have led to; nil without the gateway.
    package private(set) var following: Following?
    /// Whether the enclave has changed its members, and no one has its new shares to give.
    package private(set) var lacksNewShares = false
    private let address: GatewayAddress
    private let session: any ToolSession

    /// Reads the file, saves what follows from the gateway's copies, and uploads what those lack. It also works without
    /// the gateway.
    package static func updated(
        at path: String, through address: GatewayAddress, in session: any ToolSession
    ) async throws -> QuorumCopy {
        var copy = await QuorumCopy(try QuorumFile.read(path, in: session), at: path, through: address, in: session)
        try await copy.update()
        return copy
    }

    private mutating func update() async throws {
        let stored = file
        guard case .success(let uploads) = uploads else { return }
        let (offer, profiles) = (uploads.quorumOffer, Profiles(in: session))
        follow(offer, from: stored)
        // A caller's file advances only when its enclave does: see `QuorumFollower`.
        if try profiles.invitation(for: address)?.role == Role.seed.rawValue {
            RemovalRecord(for: stored, in: session).keepRemovals(in: file)
        } else {
            await fetchLostShares(beside: offer, from: stored)
            if file.text != stored.text { saveOrWarn(after: stored) }
            // That restores what a gateway has lost, and what an interrupted command hasn't sent. If it fails, the
            // next command tries again.
            if try profiles.current()?.quorum?.path == path, !uploads.has(file) { try? await upload(notice: nil) }
        }
        proposals = file.proposals(in: offer, at: session.clock())
    }

    private mutating func follow(_ offer: QuorumOffer, from stored: QuorumFile) {
        let result = Following(stored, offer, by: .gateway)
        following = result
        file = result.file
    }

    /// An enclave that doesn't respond is reported by whatever the command does next.
    private mutating func fetchLostShares(beside offer: QuorumOffer, from stored: QuorumFile) async {
        let key = file.genesis.manifest.quorumKey
        let changes = try? await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveMeeting.begin(with: $0).memberChanges(of: key)
        }
        func isKnown(_ epoch: UInt32) -> Bool {
            following?.offeredShareSets.contains { $0.commitments.epoch >= epoch } == true
        }
        guard let changes, !isKnown(changes) else { return }
        if let last = await lastChange() { follow(offer + last, from: stored) }
        lacksNewShares = !isKnown(changes)
    }

    /// nil if the enclave is locked or down, or didn't make the change.
    private func lastChange() async -> QuorumOffer? {
        try? await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveMeeting.begin(with: $0).lastChange()
        }
    }

    /// The number for a new manifest: above the open proposals, unless a member has chosen an absurd one.
    package var nextNonce: UInt32 {
        let present = file.present.manifest.checked.nonce
        let taken =
            proposals.map(\.newest.checked.nonce) + [file.highestNonce] + (following?.branches ?? []).map(\.nonce)
        var next = taken.filter { $0 >= present && $0 - present <= 1000 }.max() ?? present
        repeat { next = min(next, .max - 1) + 1 } while taken.contains(next) && next < .max
        return next
    }

    /// A file that isn't saved yet.
    package init(
        _ file: QuorumFile, at path: String, through address: GatewayAddress, in session: any ToolSession
    ) async {
        self.file = file
        self.path = path
        self.address = address
        self.session = session
        do {
            uploads = .success(try await Uploads(at: address, in: session))
        } catch {
            uploads = .failure(error as? CommandFailure ?? .failed("The gateway did not respond."))
        }
    }

    /// A command that only reads must work without a place to write.
    private mutating func saveOrWarn(after stored: QuorumFile) {
        file.remember(followedFrom: stored, in: session)
        do {
            _ = try file.save(to: path, in: session)
        } catch {
            session.reporter.remark("Warning: The changes to your quorum file can't be saved. \(error.sentence)")
        }
    }

    /// Leaves the file with the gateway.
    ///
    /// - Parameter notice: for the chat.
    package func upload(notice: String?) async throws {
        let name = file.genesis.manifest.manifest.namespace.name
        let notice = notice.map { TerminalText.printable($0).cut(toBytes: 256) }
        try await GatewayClient.withClients(of: [address], in: session) { clients in
            let content = file.upload(without: try await uploadLinks(with: clients[0]))
            try await clients[0].upload(.quorumFile, named: name, content, notice: notice)
        }
    }

    /// - Returns: the manifests that the gateway has as links.
    private func uploadLinks(with client: GatewayClient) async throws(CommandFailure) -> [ApprovedManifest] {
        let linked = file.linkedManifests
        guard !linked.isEmpty else { return [] }
        for link in try await client.uploads().missingLinks(linked, of: file) {
            try await client.upload(.quorumLink, named: link.name, link.content)
        }
        return linked
    }

    /// The same after the user's own change is saved, which a failure must not undo.
    package func share(notice: String?) async throws(CommandFailure) {
        do {
            try await upload(notice: notice)
        } catch {
            throw .failed(
                "Your change is saved, but the others can't see it yet. \((error as? CommandFailure)?.sentence ?? "")",
                hint: "To upload it when the gateway is back, run: renclave status")
        }
    }

    /// Saves a file that this user has approved. Its proposal takes the place of any earlier one.
    package mutating func saveApproval() throws(CommandFailure) {
        _ = try file.save(to: path, keepingProposals: false, in: session)
    }

    /// Removes the proposals from the file on the disk, and from this user's upload.
    package mutating func withdrawProposals() async throws {
        file = file.settled
        try saveApproval()
        try await share(notice: nil)
    }

    /// Records that a member's key opens their present share. Unless the shares are signed, it also tries all copies
    /// that the gateway and the enclave have.
    package mutating func drill(as member: OwnKey) async throws {
        var trial = file
        if !file.present.shares.isSigned, case .success(let uploads) = uploads {
            let offer = await uploads.quorumOffer + (lastChange() ?? QuorumOffer())
            trial = Following(file, QuorumOffer(splits: offer.splits), by: .file).file
        }
        try trial.drill(as: member, at: session.clock())
        file = Following(file, trial.offer(of: trial.confirmed), by: .gateway).file
        _ = try file.save(to: path, in: session)
        do {
            try await share(notice: nil)
        } catch {
            session.reporter.remark("Warning: Your response is saved, and will be uploaded when the gateway is back.")
        }
    }
}

extension QuorumCopy {
    /// The same for a member whose key is open for another task, and who has new shares. A failure is only a warning.
    package mutating func drillIfMissing(as member: OwnKey) async {
        guard file.membersWithoutDrill.contains(member.alias) else { return }
        do {
            try await drill(as: member)
        } catch {
            session.reporter.remark("Warning: \((error as? CommandFailure)?.sentence ?? "") Run: renclave drill")
        }
    }

    /// Where the tool keeps the file of a profile.
    package static func path(
        for file: QuorumFile, inProfile profile: String, _ session: any ToolSession
    ) throws(CommandFailure) -> String {
        try MemberFolder(path: DataFolder(in: session).folder(of: profile)).path(for: file, in: session)
    }
}

extension String {
    fileprivate func cut(toBytes most: Int) -> String {
        var text = self
        while text.utf8.count > most { text.removeLast() }
        return text
    }
}
