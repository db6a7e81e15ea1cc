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
    /// Whether the enclave has changed its members, and no one has its new shares to give.
    package private(set) var lacksNewShares = false
    private let address: GatewayAddress
    private let session: any ToolSession

    /// Reads the file, saves what follows from the gateway's copies, and uploads what those lack. It also works without
    /// the gateway.
    package init(at path: String, through address: GatewayAddress, in session: any ToolSession) async throws {
        let stored = try QuorumFile.read(path, in: session)
        await self.init(stored, at: path, through: address, in: session)
        guard case .success(let uploads) = uploads else { return }
        let (copies, profiles) = (uploads.quorumFiles, Profiles(in: session))
        file.follow(copies)
        // A caller's file advances only when its enclave does: see `QuorumFollower`.
        if (try? profiles.invitation(for: address))?.role != Role.seed.rawValue {
            await fetchLostShares()
            if let warning = file.warning(ifOvertaken: stored.present.manifest.checked) {
                session.reporter.remark(warning)
            }
            if file.text != stored.text { saveOrWarn() }
            // That restores what a gateway has lost, and what an interrupted command hasn't sent.
            let isOwn = (try? profiles.current())?.quorum?.path == path
            if isOwn, !uploads.all.map(\.content).contains(content) { try? await upload(notice: nil) }
        }
        proposals = file.proposals(among: copies, at: session.clock())
    }

    private mutating func fetchLostShares() async {
        let isBehind = try? await GatewayClient.withClient(of: address, in: session) { [file] in
            try await EnclaveMeeting.begin(with: $0).isAhead(of: file)
        }
        guard isBehind == true else { return }
        let epoch = file.epoch
        if let change = await lastChange() {
            var offered = file.settled
            try? offered.add(change.manifest)
            try? offered.add(change.shares)
            file.follow([offered])
        }
        lacksNewShares = file.epoch == epoch
    }

    private func lastChange() async -> (manifest: ManifestEnvelope, shares: SplitShares)? {
        try? await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveMeeting.begin(with: $0).lastChange()
        }
    }

    /// The number for a new manifest: above the open proposals, unless a member has chosen an absurd one.
    package var nextNonce: UInt32 {
        let present = file.present.manifest.checked.nonce
        let taken = ([file] + proposals).map(\.newest.checked.nonce)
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
    private mutating func saveOrWarn() {
        file.rememberMembers(in: session)
        do {
            _ = try file.save(to: path, in: session)
        } catch {
            session.reporter.remark("Warning: The changes to your quorum file can't be saved. \(error.sentence)")
        }
    }

    /// The document of a waiting enclave is only for members who don't reach the gateway.
    private var content: String {
        var shared = file
        shared.document = nil
        return String(decoding: shared.text, as: UTF8.self)
    }

    /// Leaves the file with the gateway.
    ///
    /// - Parameter notice: for the chat.
    package func upload(notice: String?) async throws {
        let (name, content) = (file.genesis.manifest.manifest.namespace.name, content)
        let notice = notice.map { TerminalText.printable($0).cut(toBytes: 256) }
        try await GatewayClient.withClient(of: address, in: session) {
            try await $0.upload(.quorumFile, named: name, content, notice: notice)
        }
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

    /// Records that a member's key opens their present share. If this copy of the share is damaged, it takes one from
    /// the gateway or the enclave that opens.
    package mutating func drill(as member: OwnKey) async throws {
        var splits = ((try? uploads.get())?.quorumFiles ?? []).flatMap(\.splits)
        if (try? file.checkShare(of: member)) == nil, let change = await lastChange() { splits.append(change.shares) }
        for split in splits where (try? file.checkShare(of: member)) == nil {
            var repaired = file
            repaired.replace(split)
            if (try? repaired.checkShare(of: member)) != nil { file = repaired }
        }
        _ = try file.drill(as: member, at: session.clock())
        _ = try file.save(to: path, in: session)
        try await share(notice: nil)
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
        let folder = try DataFolder(in: session).folder(of: profile)
        let usual = Directory.path(of: "\(profile).quorum", in: folder)
        let key = file.genesis.manifest.quorumKey
        // The file of an earlier key can be the only way to its wallets.
        guard MemberFiles.exists(usual), try QuorumFile.read(usual, in: session).genesis.manifest.quorumKey != key
        else {
            return usual
        }
        return Directory.path(of: "\(profile)-\(Hex.encode(key.fingerprint).prefix(8)).quorum", in: folder)
    }
}

extension String {
    fileprivate func cut(toBytes most: Int) -> String {
        var text = self
        while text.utf8.count > most { text.removeLast() }
        return text
    }
}
