// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

// The tasks that create, unlock and change the quorum key.

extension Situation {
    /// In the order in which they are best done.
    var openTasks: [OpenTask] {
        guard let quorum else { return tasksBeforeKey }
        guard !lacksNewShares else {
            let note =
                "Keep all enclaves running. Only the one that made the change has the shares: specify it with --url."
            let members = OpenTask.Owner.member(among: quorum.present.manifest.checked.memberNames)
            return [OpenTask(members, "fetch the new key shares", "renclave status", note: note)]
        }
        let deciding =
            resolvingForks(of: quorum) + verifying(quorum) + awaiting(quorum).flatMap(approving) + admitting(to: quorum)
        guard enclave.key != nil else { return deciding + unlocking(quorum) + revoking(after: quorum) }
        let ruling = rulesTasks(under: quorum)
        // A restart drops rules that the present members haven't approved, and approving them counts as a drill.
        let finishing = needsNewApprovals(under: quorum) ? [] : drilling(quorum) + restarting(for: quorum)
        return deciding + ruling + revoking(after: quorum) + finishing + paymentTasks
    }

    var lacksNewShares: Bool {
        guard let quorum, forks.isEmpty, quorum.shareSets.allSatisfy({ enclave.memberChanges > $0.commitments.epoch })
        else { return false }
        return enclave.key?.fingerprint == Hex.encode(quorum.genesis.manifest.quorumKey.fingerprint)
    }

    /// The name under which the members have joined.
    var quorumName: String {
        let joined = uploads.all.filter { $0.kind == .memberKey }.compactMap { try? JoinedMember($0) }
        return (user.profile ?? joined.last?.quorum ?? "treasury").shellWord
    }

    private var tasksBeforeKey: [OpenTask] {
        guard Phase(rawValue: enclave.state) == .waitingForBootInstruction, enclave.machine?.stored == nil else {
            return []
        }
        let invited = uploads.names(invitedAs: .member)
        let missing = invited.filter { uploads.upload(.memberKey, named: $0) == nil }
        guard missing.isEmpty else { return [joining(missing)] }
        guard invited.count >= 2 || user.role == .seed else {
            return [OpenTask(.administrator, "invite at least two members", nil, note: "Use renclave server invite.")]
        }
        let place = enclave.place.isServer ? " --machine \(installation.machineFile)" : ""
        let command = "sudo renclave ceremony start \(quorumName) --need \(invited.count / 2 + 1)\(place)"
        return [OpenTask(.administrator, "create the key, in a call with the members", command)]
    }

    func joining(_ names: [String]) -> OpenTask { OpenTask(.people(names), "join", "renclave join \(quorumName)") }

    private func resolvingForks(of quorum: QuorumFile) -> [OpenTask] {
        if let fork = forks.first {
            let people = Set(fork.remaining + [user.name]).subtracting(fork.supporters).sorted()
            return people.isEmpty
                ? [] : [OpenTask(.people(people), "choose between two conflicting changes", "renclave ceremony choose")]
        }
        // A server keeps the members and machines that it has stored, whichever manifest unlocks it.
        let present = quorum.head.checked
        guard
            let stored = quorum.abandoned.map(\.checked).first(where: {
                $0.hash == enclave.machine?.stored?.manifestHash
            }),
            !stored.hasMembers(of: present) || !stored.hasPlace(of: present)
        else { return [] }
        let note = "First check with renclave drill that the members can unlock the key again."
        return [
            OpenTask(
                .administrator, "erase the abandoned change from this server", "sudo renclave server forget", note: note
            )
        ]
    }

    /// A member or a caller who has no file of their own must compare its words first.
    private func verifying(_ quorum: QuorumFile) -> [OpenTask] {
        guard !isQuorumOwn, !awaiting(quorum).flatMap(\.awaitedApprovers).contains(user.name) else { return [] }
        if user.role == .seed, quorum.present.manifest.missing == 0 { return [joining([user.name])] }
        guard quorum.present.manifest.checked.memberNames.contains(user.name) else { return [] }
        return [
            OpenTask(.people([user.name]), "check the key, and compare its words with a member", "renclave approve")
        ]
    }

    /// The files whose newest manifest needs approvals: a new key, or the proposals.
    private func awaiting(_ quorum: QuorumFile) -> [QuorumFile] {
        changes.isEmpty && quorum.manifests.count == 1 ? [quorum] : changes
    }

    private func approving(_ quorum: QuorumFile) -> [OpenTask] {
        let command = "renclave approve" + (changes.count > 1 ? " --proposal \(quorum.proposalName)" : "")
        guard !quorum.hasAllApprovalsOfChange else {
            let members = OpenTask.Owner.member(among: quorum.present.manifest.checked.memberNames)
            return enclave.key == nil ? [] : [OpenTask(members, "finish the change of members", command)]
        }
        let awaited = quorum.awaitedApprovers
        let action = "approve \(quorum.subjectOfNewest.prefix(1).lowercased() + quorum.subjectOfNewest.dropFirst())"
        return awaited.isEmpty ? [] : [OpenTask(.people(awaited), action, command)]
    }

    /// People who are invited, or have a new key, and whom no manifest has.
    private func admitting(to quorum: QuorumFile) -> [OpenTask] {
        guard changes.isEmpty else { return [] }
        let members = quorum.present.manifest.checked.memberNames
        let known = quorum.confirmed.flatMap(\.checked.shareSet.keys)
        // Until their token is revoked, someone who has left can upload a new key, under any name.
        let departed = quorum.departedNames
        let waiting = uploads.names(of: .memberKey).filter { name in
            guard let upload = uploads.upload(.memberKey, named: name), let joined = try? JoinedMember(upload) else {
                return false
            }
            return !known.contains(joined.key) && !departed.contains(name) && !departed.contains(upload.sender ?? name)
        }
        var tasks = waiting.map { name in
            OpenTask(
                .member(among: members), "add the key of \(name)", "renclave ceremony members --add \(name.shellWord)",
                note: members.contains(name) ? nil : "To replace a member, also pass --remove with their name.")
        }
        // Tokens with other names than the members' tell nothing about who is expected.
        let invited = uploads.names(invitedAs: .member)
        let former = quorum.confirmed.flatMap(\.checked.memberNames)
        let expected = invited.filter { !former.contains($0) && !waiting.contains($0) }
        if members.allSatisfy(invited.contains), !expected.isEmpty { tasks.append(joining(expected)) }
        return tasks
    }

    private func unlocking(_ quorum: QuorumFile) -> [OpenTask] {
        let present = quorum.present.manifest
        guard present.missing == 0 || quorum.manifests.count > 1 else { return [] }
        let members = present.checked.memberNames
        let listed = present.checked.machines
        if enclave.place.isServer, !listed.isEmpty, !listed.contains(where: { $0.root == enclave.place.root }) {
            guard changes.isEmpty else { return [] }
            let note = "Get that file from the administrator. For each lost server, add: --remove NAME"
            let command = "renclave ceremony machines --add NAME.machine"
            return [OpenTask(.member(among: members), "add this server to the quorum", command, note: note)]
        }
        if let build = enclave.applicationHash, quorum.manifest(forApplication: build) == nil {
            guard changes.isEmpty else { return [] }
            return [OpenTask(.member(among: members), "propose the installed release", "renclave ceremony update")]
        }
        let missing = present.checked.shareSet.threshold - Int(enclave.sharesReceived ?? 0)
        let hour = "Unlock within an hour of the restart. After that, members must also confirm the daily limits again."
        return [
            OpenTask(
                .people(members.filter { $0 != user.name || !hasGivenShare(quorum) }),
                "unlock the key (\(missing) more \(missing == 1 ? "member is" : "members are") needed)",
                "renclave unlock", note: enclave.machine?.stored?.freshUntil == nil ? nil : hour)
        ]
    }

    /// `unlock` saves the document of the enclave that still waits.
    private func hasGivenShare(_ quorum: QuorumFile) -> Bool {
        guard let saved = quorum.document.flatMap({ try? AttestationDocument(parsing: $0) }),
            let since = enclave.since.flatMap({ Moment(dayOrTime: $0) }), let received = enclave.sharesReceived
        else { return false }
        return received > 0 && Int64(clamping: saved.timestamp) >= since.milliseconds
    }

    private func revoking(after quorum: QuorumFile) -> [OpenTask] {
        let returning = changes.flatMap(\.newest.checked.memberNames)
        return uploads.names(invitedAs: .member).filter { quorum.departedNames.contains($0) && !returning.contains($0) }
            .map { name in
                OpenTask(
                    .administrator, "revoke the token of \(name), who has left",
                    "sudo renclave server invite \(name.shellWord) --revoke")
            }
    }

    private func drilling(_ quorum: QuorumFile) -> [OpenTask] {
        let silent = quorum.membersWithoutDrill
        guard quorum.confirmed.count > 1 || isQuorumOwn, !silent.isEmpty else { return [] }
        let hasNoCopy =
            !isQuorumOwn || quorum.present.manifest.silent.contains(user.name) && quorum.confirmed.count == 1
        let names = silent.filter { $0 != user.name || !hasNoCopy }
        return names.isEmpty ? [] : [OpenTask(.people(names), "verify the key share", "renclave drill")]
    }

    /// An enclave keeps its release and its manifest until it restarts.
    private func restarting(for quorum: QuorumFile) -> [OpenTask] {
        let present = quorum.present.manifest.checked
        guard let booted = enclave.manifestHash.flatMap(quorum.manifest(withHash:))?.checked else { return [] }
        if let stored = enclave.machine?.stored, stored.manifestNonce < present.nonce {
            let action = "send the approved change to the servers"
            return [OpenTask(.member(among: present.memberNames), action, "renclave ceremony machines")]
        }
        let restart = enclave.place.isServer ? installation.restartCommand : nil
        if booted.level != present.level {
            let action = "move the key to \(present.level.words), as docs/operating/change-level.md describes"
            return [OpenTask(.administrator, action, nil)]
        }
        // A restart can need the new shares, so enough of them must be known to open.
        let opened = present.memberNames.count - quorum.membersWithoutDrill.count
        guard booted.hasMembers(of: present) || opened >= present.shareSet.threshold else { return [] }
        // A restart discards the approvals of payments, and members must then confirm that a proposal was never loaded.
        let isBusy =
            payments.contains { $0.state == .waiting || $0.state == .approved }
            || proposals.contains { $0.state == .waiting }
        let note = isBusy ? "Unless it is urgent, wait until the payments and rules in the inbox are finished." : nil
        if !booted.hasBuild(of: present) {
            let upgrade = enclave.place.isServer ? installation.upgradeCommand : nil
            return [OpenTask(.administrator, "install the approved release, and restart", upgrade, note: note)]
        }
        guard !booted.hasMembers(of: present) else { return [] }
        return [OpenTask(.administrator, "restart the enclave", restart, note: note)]
    }
}

extension CheckedManifest {
    /// The names of those who hold shares.
    var memberNames: [String] { shareSet.set.members.map(\.alias) }
}

extension QuorumFile {
    fileprivate var departedNames: Set<String> {
        Set(confirmed.flatMap(\.checked.memberNames)).subtracting(head.checked.memberNames)
    }
}
