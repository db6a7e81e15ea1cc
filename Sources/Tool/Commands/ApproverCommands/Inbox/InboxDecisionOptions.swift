// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import Rules
import Session

/// Which entry is decided, and by whom.
struct InboxDecisionOptions: ParsableArguments {
    @OptionGroup var named: InboxSubjectOptions
    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Don't ask for confirmation. Requires the full ID, which identifies the exact text.")
    var yes = false

    func validate() throws {
        if yes, named.paymentID != nil {
            throw ValidationError(
                "--yes requires the request's full ID, which renclave inbox show prints. With a payment ID, the "
                    + "gateway could choose what you sign.")
        }
        if yes, let id = named.id, id.count != InboxIdentifier.digits {
            throw ValidationError("--yes requires the full ID. Otherwise the gateway could choose what you sign.")
        }
    }

    /// Those that the members stand behind.
    func manifests(in session: CommandSession) throws -> (present: CheckedManifest, all: [CheckedManifest]) {
        try MemberFiles.demandOneStandardInput(member.files + [own.quorum])
        let all = try own.savedManifests(in: session)
        guard let present = all.last else {
            throw CommandFailure.misuse(
                QuorumOptions.missing.sentence,
                hint: "If you have an invitation, renclave status shows how to get the file. If you don't hold a "
                    + "share, ask a member for a copy. It contains no secrets.")
        }
        return (present, all)
    }

    /// Fetches what the id names, unchecked.
    func subject(in session: CommandSession) async throws -> InboxSubject {
        try Confirmation.demandPossible(isGiven: yes, in: session)
        return try await named.fetch(from: gateway.address(in: session), in: session)
    }

    /// Checks an entry, and shows it.
    func show(_ entry: InboxEntry, whole: Bool, under manifest: CheckedManifest, in session: CommandSession) throws {
        try entry.check(against: manifest, at: session.clock())
        if !whole, let payment = PaymentPage(entry, columns: session.output.width) {
            for line in payment.lines { session.output.remark(line) }
            return
        }
        var page = InboxPage(for: session.output)
        if whole { page.addWhole(entry) } else { page.addBrief(entry) }
        for line in page.lines + [""] { session.output.remark(line) }
        guard entry.state != .signed, entry.state != .rejected else {
            throw CommandFailure.failed(
                "This request has already been \(entry.state.rawValue), so it's too late to approve or reject it.")
        }
    }

    /// The member who runs the command, if that is known without opening a secret key.
    func knownMember(
        under manifest: CheckedManifest, in session: CommandSession
    ) -> (name: String, key: QuorumPublicKey)? {
        let members = manifest.manifestSet
        guard member.key == nil, let name = try? member.name(among: members, in: session),
            let index = members.index(ofAlias: name)
        else { return nil }
        return (name, members.keys[index])
    }

    /// A member, or a person without a share.
    func person(under manifest: CheckedManifest, in session: CommandSession) async throws -> OwnKey {
        let held = await ApprovedRules.held(at: try gateway.address(in: session), in: session)
        return try member.person(among: manifest.manifestSet, orIn: held?.rules, in: session)
    }

    func send(
        _ entry: InboxEntry, as person: OwnKey, rejectingFor reason: String?, in session: CommandSession
    ) async throws -> InboxDecision {
        try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            try await $0.decide(entry, as: person, rejectingFor: reason)
        }
    }
}
