// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import InboxLists
import Intent
import Members
import Networks
import Protocol
import Quorum
import QuotedText
import Rules
import Session
import TextFormats

// The tasks that give an unlocked enclave its rules, and keep it paying.

extension Situation {
    /// An upload that no one has added to the rules for so long is no longer a task.
    private static let uploadPatience: Int64 = 7 * 86_400_000

    /// The last rules, if a restarted enclave couldn't load them again because they have expired.
    var expiredRules: ApprovedRules? { rememberedRules.flatMap { $0.rules.validUntil <= now.milliseconds ? $0 : nil } }

    private var overtaken: [RulesProposal] { rules == nil ? [] : proposals.filter { $0.state == .outdated } }

    func rulesTasks(under quorum: QuorumFile) -> [OpenTask] {
        let members = quorum.present.manifest.checked.memberNames
        return nextRulesTasks(under: quorum, by: members) + overtaken.map { repeating($0, by: members) }
    }

    private func repeating(_ proposal: RulesProposal, by members: [String]) -> OpenTask {
        var task = OpenTask(
            .member(among: members), "propose again the change by \(proposal.proposer) that other rules overtook",
            proposal.commandToRepeat,
            note: "It is NOT active. If it's no longer needed: renclave inbox reject \(proposal.name) --reason TEXT")
        task.isInInbox = true
        return task
    }

    private func nextRulesTasks(under quorum: QuorumFile, by members: [String]) -> [OpenTask] {
        let frozen = OpenTask(.people(members), "lift the freeze once its cause is fixed", "renclave unfreeze")
        // Each of these has a task of its own, and may lock out a thief.
        let awaitsRemoval = !overtaken.isEmpty || changes.contains { !$0.removalsOfNewest.isEmpty }
        let urgent = (enclave.freeze == nil || awaitsRemoval ? [] : [frozen]) + reviewTasks
        let waiting = proposals.filter { $0.state == .waiting }
        guard waiting.isEmpty else {
            // During a freeze, a proposal may lock out a thief, whereas `unfreeze` would resume the old rules.
            return (enclave.freeze == nil ? urgent : []) + waiting.map { approving($0, by: members) }
        }
        // Whether to load, renew or propose rules depends on the damaged record.
        guard rulesDamage == nil else { return urgent }
        guard !awaitsNewRules else {
            let action = "replace the rules from the backups, which are outdated"
            let note = RulesMemory.howToReplaceOutdatedRules
            return [OpenTask(.member(among: members), action, "renclave rules get --force", note: note)]
        }
        guard !needsNewApprovals(under: quorum) else {
            let action = "propose the rules again for the new members"
            return urgent + [OpenTask(.member(among: members), action, "renclave rules propose --new-members")]
        }
        guard let rules = (rules ?? expiredRules)?.rules else { return urgent + firstRules(by: members) }
        return urgent + upkeep(of: rules, by: members)
    }

    /// What the user's own records require, before any other task.
    var recordTasks: [OpenTask] {
        let owner = OpenTask.Owner.people([user.name])
        func repairing(_ failure: CommandFailure, _ reason: String) -> OpenTask {
            let note = [failure.sentence, failure.hint].compactMap(\.self).joined(separator: " ")
            return OpenTask(owner, "repair your records, because \(reason)", nil, note: note)
        }
        let freezing = reminders.freezeDeliveries.compactMap { delivery -> OpenTask? in
            switch delivery {
            case .complete: nil
            case .incomplete: OpenTask(owner, "stop the enclave that missed a freeze", "renclave freeze")
            case .unknown(let failure): repairing(failure, "an enclave may have missed a freeze")
            }
        }
        let ruling = rulesDamage.map { repairing($0, "your last rules can't be read") }
        return [freezing.first, ruling].compactMap(\.self)
    }

    /// Whether the rules depend on a member who has left.
    func needsNewApprovals(under quorum: QuorumFile) -> Bool {
        let present = quorum.present.manifest.checked
        guard let rules = rules ?? rememberedRules else { return false }
        return !rules.isComplete(under: present) || !rules.rules.departedApprovers(among: present.manifestSet).isEmpty
    }

    private var reviewTasks: [OpenTask] {
        let waiting = payments.filter { $0.state == .waiting }
        let lists = InboxList.all(in: waiting).map {
            deciding($0.entries, "the list \($0.name.quoted) from \($0.caller)", id: $0.identifier)
        }
        let single = waiting.filter { $0.list == nil }
        return single.map { deciding([$0], "a request from \($0.text.caller)", id: $0.name) } + lists
    }

    private func deciding(_ entries: [InboxEntry], _ subject: String, id: String) -> OpenTask {
        var seen: Set<String> = []
        let names = entries.flatMap { entry in
            entry.approvers.filter { name in !entry.signatures.contains { $0.name == name } }
        }
        let people = names.filter { seen.insert($0).inserted }
        var task = OpenTask(.people(people), "review \(subject)", "renclave inbox approve \(id)")
        task.isInInbox = true
        return task
    }

    private func approving(_ proposal: RulesProposal, by members: [String]) -> OpenTask {
        let missing = members.filter { name in !proposal.approvals.contains { $0.given.memberAlias == name } }
        let owner: OpenTask.Owner =
            proposal.approvals.count < proposal.needed ? .people(missing) : .member(among: members)
        let command = "renclave inbox approve \(proposal.name)"
        var task = OpenTask(owner, "approve the rules that \(proposal.proposer) proposed", command)
        task.isInInbox = true
        return task
    }

    private func firstRules(by members: [String]) -> [OpenTask] {
        guard (enclave.lowestRulesVersion ?? 0) == 0 else {
            return [OpenTask(.member(among: members), "load the rules again", "renclave unlock")]
        }
        guard let caller = uploads.names(of: .callerKey).first else {
            let invited = user.role == .seed ? [user.name] : uploads.names(invitedAs: .seed)
            guard invited.isEmpty else { return user.role == .seed && !isQuorumOwn ? [] : [joining(invited)] }
            let command = "sudo renclave server invite payouts --role seed"
            return [OpenTask(.administrator, "invite the paying program", command)]
        }
        guard let wallet = wallets.last else {
            let note = "To use an existing key instead: renclave wallet import hot.wallet --key-file FILE --chain CHAIN"
            return [
                OpenTask(.people([caller]), "create or import a wallet", "renclave wallet new hot.wallet", note: note)
            ]
        }
        guard !hasDraft else {
            return [OpenTask(.member(among: members), "propose the rules", "renclave rules propose")]
        }
        // A caller can't see whether rules have been proposed.
        guard user.role != .seed else { return [OpenTask(.people(members), "agree on the first rules", nil)] }
        let network = wallet.network?.name ?? "ethereum"
        let asset = "--chain \(network == "ethereum" ? "base" : network) --token \(network == "tron" ? "USDT" : "USDC")"
        return [
            OpenTask(
                .member(among: members), "write the first rules",
                "renclave rules new \(asset) --daily 1000 --ceiling 10000 --wallet \(wallet.name) "
                    + "--caller \(caller.shellWord)",
                note: "Choose your own chain, token and limits. To pay only listed recipients, add --to NAME=ADDRESS.")
        ]
    }

    private var wallets: [UploadedWallet] {
        uploads.all.filter { $0.kind == .wallet }.compactMap { try? UploadedWallet($0) }
    }

    private func upkeep(of rules: SigningRules, by members: [String]) -> [OpenTask] {
        func change(_ action: String, _ edit: String) -> OpenTask {
            OpenTask(.member(among: members), action, "renclave rules \(edit) --propose")
        }
        guard rules.validUntil > now.milliseconds else {
            return [change("renew the rules, which have expired", "renew")]
        }
        var tasks =
            RulesEnding(validUntil: rules.validUntil, now: now) == nil ? [] : [change("renew the rules", "renew")]
        if case .noGrant(nil, let silent) = obstacle {
            let condition = silent.isEmpty ? "" : ", if \(silent.names) can't come back"
            let action = "activate the budgets on an enclave\(condition)"
            tasks.append(OpenTask(.people(members), action, "renclave budget grant"))
        }
        let offered = passkeys.filter { offer in !rules.approvers.contains { $0.passkey == offer.passkey } }
        // A name that begins with a dash would be taken for an option.
        for name in Set(offered.map(\.name)).sorted() where !name.hasPrefix("-") {
            let option = rules.approvers.contains { $0.isNamed(name) } ? " --new-passkey" : ""
            tasks.append(
                change("add the passkey of \(name.quoted) to the rules", "add approver \(name.shellWord)\(option)"))
        }
        for caller in rejoinedCallers {
            let edit = "add caller \(caller.name.shellWord) --replace"
            tasks.append(change("replace the key of \(caller.name), which has joined again", edit))
        }
        let lastChange = max(proposals.compactMap(\.loadedAt).max() ?? 0, now.milliseconds - Self.uploadPatience)
        for upload in uploads.all where upload.time > lastChange {
            let name = upload.name.shellWord
            if upload.kind == .callerKey, !rules.callers.contains(where: { $0.name == upload.name }) {
                tasks.append(change("add the caller \(upload.name) to the rules", "add caller \(name)"))
            } else if upload.kind == .wallet, let wallet = try? UploadedWallet(upload),
                !rules.names.wallets.contains(where: wallet.known.isSameWallet)
            {
                tasks.append(change("add the wallet \(upload.name) to the rules", "add wallet \(name)"))
            }
        }
        return tasks
    }
}
