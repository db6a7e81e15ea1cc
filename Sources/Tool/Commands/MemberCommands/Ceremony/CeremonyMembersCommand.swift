// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Protocol
import Quorum
import Session
import TextFormats

/// `renclave ceremony members`
struct CeremonyMembersCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "Change who guards a quorum key. The key and its wallets stay the same.",
        discussion: """
            Without a file, you approve the change, and the gateway carries it to the others. With a file, the \
            command only adds the change to it. Then the members run renclave approve: as many of the present members \
            as the key needs, and everyone who joins. With the last approval, an enclave that has the key splits it \
            again. renclave status lists what remains.

            Old shares stay valid until the keys that open them are destroyed: as many old members as were needed \
            before can still restore the quorum key. Members who stay can renew their keys with renclave join --renew, \
            and destroy the old ones with renclave key retire.
            """,
        examples: ["renclave ceremony members --add dave --remove carol"]
    )

    @OptionGroup var source: QuorumFileArgument

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Those who join or renew their key: their names, or the files of their public keys.", valueName: "member"),
        completion: .file())
    var add: [String] = []

    @Option(parsing: .upToNextOption, help: ArgumentHelp("The names of members who leave.", valueName: "name"))
    var remove: [String] = []

    @Option(help: ArgumentHelp("How many members are needed afterwards. (default: as before)", valueName: "count"))
    var need: Int?

    @Flag(help: ArgumentHelp(Proposal.jsonHelp))
    var json = false

    @OptionGroup var comparison: ComparisonOptions

    @OptionGroup var author: AuthorOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard !add.isEmpty || !remove.isEmpty || need != nil else {
            throw ValidationError("Say what changes, with --add, --remove or --need.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        let copy = try await source.ownCopy(through: address, in: session)
        var quorum = try copy?.file.settled ?? QuorumFile.read(source.path(in: session), in: session)
        let present = try await manifestToChange(in: quorum, at: address, session)
        let joining = try await NewMembers(add, in: session) { try await Uploads(at: address, in: session) }
        let next = try next(after: present, adding: joining.all, nonce: copy?.nextNonce ?? quorum.nextNonce())
        try joining.compare(by: comparison, in: session)
        try quorum.add(ManifestEnvelope(manifest: next.manifest))
        let end = session.clock().milliseconds + Limits.longestApprovalMilliseconds - Self.margin
        let change = MemberChange(before: present.hash, after: next.hash, validUntil: UInt64(clamping: end))
        quorum.add(ApprovedChange(change), [])
        let newest = quorum.present.manifest.checked
        if !next.hasBuild(of: newest) {
            session.output.remark(
                "Warning: This enclave does not run the release of manifest \(newest.nonce), so the new members get "
                    + "only the older one. Run this command at an enclave of the newer release instead, or run "
                    + "renclave ceremony update again when the change is finished.")
        }
        if let copy {
            try await author.submit(quorum, in: copy, accepted: accepted, json: json, at: address, session)
        } else {
            try say(present, next, quorum.save(to: source.path(in: session), in: session), to: session.output)
        }
        session.output.remark("The approvals are valid until \(Moment(milliseconds: end).text).")
        return .done
    }

    private func manifestToChange(
        in quorum: QuorumFile, at address: GatewayAddress, _ session: CommandSession
    ) async throws -> CheckedManifest {
        let held = try? await GatewayClient.withClient(of: address, in: session) { client in
            try await EnclaveMeeting.begin(with: client).manifestBeforeChange(in: quorum)
        }
        let present = try (held ?? quorum.presentManifest(in: session)).checked
        guard present.shareSet.set == quorum.present.manifest.checked.shareSet.set else {
            throw CommandFailure.failed(
                "The enclave still has the members from before the last change.",
                hint: "Restart it, and load the key with the new shares: renclave unlock\(source.word)")
        }
        guard present.manifestSet.set == present.shareSet.set else {
            throw CommandFailure.failed(
                "In this quorum, other members approve releases than unlock the key. This command cannot change them.")
        }
        return present
    }

    /// For the difference between this clock and the enclave's, in milliseconds.
    private static let margin: Int64 = 3_600_000

    private func next(
        after present: CheckedManifest, adding joining: [QuorumMember], nonce: UInt32
    ) throws(CommandFailure) -> CheckedManifest {
        let old = present.manifest
        var members = old.shareSet.members
        for name in remove {
            guard let place = present.shareSet.index(ofAlias: name) else {
                throw .failed("There is no \(name.quoted) in this quorum.")
            }
            members.removeAll { $0 == old.shareSet.members[place] }
        }
        for member in joining {
            members.removeAll { $0.alias == member.alias }
            members.append(member)
        }
        let set = MemberSet(
            threshold: need.map { UInt32(clamping: $0) } ?? old.shareSet.threshold, members: members.sorted())
        var namespace = old.namespace
        namespace.nonce = nonce
        do {
            _ = try CheckedMembers(set, as: .shareSet, areNew: true)
            return try CheckedManifest(
                Manifest(
                    version: .v2, namespace: namespace, pivot: old.pivot, manifestSet: set, shareSet: set,
                    enclave: old.enclave))
        } catch let flaw as ManifestFlaw where flaw.error == .badThreshold {
            throw .failed(
                "A quorum of \(members.count) cannot need \(set.threshold) of its members.",
                hint: members.count < 2 ? "It needs at least 2 members." : "Add --need with 2 to \(members.count).")
        } catch {
            throw .failed("Two members would have the same name or the same key.")
        }
    }

    private func say(_ old: CheckedManifest, _ next: CheckedManifest, _ path: String, to output: CommandOutput) throws {
        let proposal = try Proposal(next, in: path)
        let lines = MemberDifference(from: old, to: next).lines + ["Added to \(path)", proposal.line]
        try json ? output.json(proposal.json) : output.lines(lines)
        output.remark("Send \(path) to all members, old and new. Each of them runs: renclave approve \(path.shellWord)")
    }
}
