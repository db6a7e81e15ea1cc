// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave ceremony members`
struct CeremonyMembersCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "Change the members of a quorum. The key and its wallets stay the same.",
        discussion: """
            If you don't specify a file, you approve the change and the gateway delivers it to the others. If you do, \
            the command only adds the change to that file. The members then run renclave approve: the threshold number \
            of current members, plus everyone who is joining. After the last approval, an enclave that has the key \
            splits it into new shares. renclave status lists the remaining steps.

            Old shares stay valid until the keys that open them are destroyed, so enough old members to meet the old \
            threshold can still restore the quorum key. Members who stay can renew their keys with renclave join \
            --renew, and destroy the old ones with renclave key retire.
            """,
        examples: ["renclave ceremony members --add dave --remove carol"]
    )

    @OptionGroup var source: QuorumFileArgument

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Add members or renew their keys. Specify their names or their public key files.", valueName: "member"),
        completion: .file())
    var add: [String] = []

    @Option(parsing: .upToNextOption, help: ArgumentHelp("Remove the members with these names.", valueName: "name"))
    var remove: [String] = []

    @Option(
        help: ArgumentHelp(
            "Set how many members are required after the change. (default: unchanged)", valueName: "count"))
    var need: Int?

    @Flag(help: ArgumentHelp(Proposal.jsonHelp))
    var json = false

    @OptionGroup var comparison: ComparisonOptions

    @OptionGroup var author: AuthorOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        guard !add.isEmpty || !remove.isEmpty || need != nil else {
            throw ValidationError("Specify what to change with --add, --remove or --need.")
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
                "Warning: This enclave isn't running the release in manifest \(newest.nonce), so the new "
                    + "members will get only the older release. Run this command against an enclave with the newer "
                    + "release instead, or run renclave ceremony update again once the change is complete.")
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
                "The enclave is still using the member list from before the last change.",
                hint: "Restart it, and load the key with the new shares: renclave unlock\(source.word)")
        }
        guard present.manifestSet.set == present.shareSet.set else {
            throw CommandFailure.failed(
                """
                In this quorum, the members who approve releases aren't the same as those who unlock the key. This \
                command can't change the members of such a quorum.
                """)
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
                throw .failed("This quorum has no member named \(name.quoted). Check the spelling.")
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
                "A threshold of \(set.threshold) isn't valid for a quorum of \(members.count).",
                hint: members.count < 2
                    ? "A quorum needs at least 2 members." : "Pass --need with a number from 2 to \(members.count).")
        } catch {
            throw .failed(
                "Two members would have the same name or the same key. Each member needs a unique name and key.")
        }
    }

    private func say(_ old: CheckedManifest, _ next: CheckedManifest, _ path: String, to output: CommandOutput) throws {
        let proposal = try Proposal(next, in: path)
        let lines = MemberDifference(from: old, to: next).lines + ["Added to \(path)", proposal.line]
        try json ? output.json(proposal.json) : output.lines(lines)
        output.remark(
            "Send \(path) to all members, old and new, and ask each of them to run: renclave approve \(path.shellWord)")
    }
}
