// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
package import Contract
import Intent
import Networks
import Primitives
import Protocol
import Quorum
package import Rules
import Synchronization
import TextFormats
import Wallets

/// Rules and their approvals.
package final class HeldRules: Sendable {
    package let rules: SigningRules
    let approvals: [RulesApproval]
    /// By the caller's name.
    let stamps: [String: RulesStamp]

    /// Reads `document` and `approvals`. The approvals are not verified.
    init(_ body: JSONBody) throws {
        rules = try SigningRules(Array(body[RulesCalls.document].utf8), addresses: ChainAddresses())
        approvals = try body[RulesCalls.approvals.optional]?.map(RulesApproval.init) ?? []
        stamps = rules.stamps
    }

    /// Reads the body of `POST /rules`. The approvals are not verified.
    package convenience init(json: [UInt8]) throws {
        try self.init(JSONBody(answer: json, RulesCalls.load.request))
    }

    /// The body of `POST /rules`.
    package var json: [UInt8] { JSONValue.object(members).compact() }

    /// Why rules that another build has loaded are not in force.
    package static func problem(_ refusal: RequestError, withVersion version: UInt64) -> String {
        "This build cannot read version \(version) of the rules. \(refusal.message)"
    }

    var members: [JSONMember] {
        [
            JSONMember(name: "document", value: .string(String(decoding: rules.bytes, as: UTF8.self))),
            JSONMember(name: "approvals", value: approvals.isEmpty ? .null : .array(approvals.map(\.json))),
        ]
    }
}

extension Enclave {
    /// Takes rules that the manifest set has approved. The same rules again change nothing.
    ///
    /// The resumptions beside the approvals count in the same step.
    func loadRules(_ request: RulesText) throws -> WalletResult {
        let body = try JSONBody(request.json, RulesCalls.load.request)
        let (held, signed) = (try HeldRules(body), try RulesCalls.resumptions(in: body))
        let rules = held.rules
        var decision = Decision()
        try changeHoldings { holdings in
            let resumptions = try holdings.verified(signed)
            if holdings.rules?.rules.hash != rules.hash || !holdings.admits(held) {
                decision = try enterLoad(of: rules, approvedBy: judge(held, holdings), request.context)
                holdings.activate(held)
            }
            resume(&holdings, by: resumptions)
        }
        let callers = Set(rules.callers.map(\.name))
        callRates.withLock { $0 = $0.filter { callers.contains($0.key) } }
        let answer = JSONValue.fields([
            "version": .number(rules.version), "hash": .hex(rules.hash), "receipt": decision.receipt?.json,
        ])
        return WalletResult(answer: answer.compact(), usesKey: false, decision)
    }

    private func enterLoad(
        of rules: SigningRules, approvedBy approvers: [String], _ context: CallContext?
    ) throws -> Decision {
        let text = "loaded version \(rules.version) of the rules, approved by \(approvers.joined(separator: ", "))"
        var decision = Decision()
        decision.operation = rules.hash
        let event = AuditEvent(.rules, at: wallMilliseconds, text, decision)
        if let last = context?.lastEntry {
            decision.receipt = try enter([event.fields], signing: .each, after: last)
        } else {
            audit.note(event)
        }
        return decision
    }

    /// - Returns: who has approved.
    private func judge(_ held: HeldRules, _ holdings: Holdings) throws -> [String] {
        guard let manifest = holdings.members?.checked else { throw EnclaveError(.internalFailure) }
        let (rules, members) = (held.rules, manifest.manifestSet)
        try rules.require(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
        guard let floor = holdings.floor else {
            throw RequestError(
                .olderRules,
                message: """
                    The key was forwarded without "rules", so the enclave can't tell whether any rules are \
                    outdated.
                    """,
                hint:
                    "restart the enclave, then forward the complete export-key response, or have the members unlock it")
        }
        guard holdings.admits(held) else {
            throw RequestError(
                .olderRules, "version",
                "must be higher than \(floor.version), which "
                    + (floor.voidedVersion != nil ? "is frozen" : "the enclave or its members have already seen"),
                hint: "load the latest rules, or approve these with a higher version")
        }
        try rules.requireValid(at: wallMilliseconds)
        try Roster.requireOneNameForEachKey(members, rules.approvers)
        let verifier = MemberApprovals(roster: Roster(members), now: wallMilliseconds)
        _ = try verifier.approvers(held.approvals, ofRules: rules.hash)
        let counted = try ApprovalTally(document: rules.mark, threshold: members.threshold, in: holdings)
            .counted(held.approvals)
        try requireTrueEntries(rules.names.wallets, holdings)
        return members.aliases(at: counted.compactMap { members.index(ofAlias: $0.memberAlias) })
    }

    /// Members approve a wallet by its id, and cannot see whether the sealed text beside it is that wallet.
    private func requireTrueEntries(_ wallets: [Names.KnownWallet], _ holdings: Holdings) throws {
        guard !wallets.isEmpty else { return }
        guard let seal = holdings.key?.seal else { throw EnclaveError(.internalFailure) }
        for (place, entry) in wallets.enumerated() {
            guard case .sealed(let text, let identifier) = entry.source else { continue }
            let secret: WalletSecret
            do {
                secret = try open(text, field: "wallets[\(place)].wallet", with: seal)
            } catch let refusal as RequestError {
                throw RequestError(
                    .badRules, field: refusal.field, message: refusal.message,
                    hint: "copy the \"wallet\" value for \"\(entry.name)\" from the wallet file")
            }
            guard try wallet(of: secret).names.identifier == identifier else {
                throw RequestError(
                    .badRules, "wallets[\(place)].wallet_id",
                    "doesn't match the ID of the sealed wallet \"\(entry.name)\"",
                    hint: "a wallet with a passphrase cannot have a name; list its wallet_id in the rule instead")
            }
        }
    }

    func heldRules() throws(EnclaveError) -> RulesText {
        RulesText(json: JSONValue.object(try read { $0.holdings.rules }?.members ?? []).compact())
    }

    func rulesStatus(of holdings: Holdings) -> RulesStatus {
        let rules = holdings.rules?.rules
        var signs = RulesStatus.Signing.nothing
        if let rules {
            if wallMilliseconds < rules.validUntil { signs = .byRules }
        } else if signsEverything(hasHadRules: holdings.hasHadRules) {
            signs = .everything
        }
        if holdings.isFrozen { signs = .nothing }
        var result = RulesStatus(
            signs: signs, lowestVersion: holdings.floor?.lowestVersion, version: rules?.version,
            validUntil: rules?.validUntil,
            problem: holdings.rulesProblem)
        if let run = status(of: holdings), !run.freezes.isEmpty || run.custody != .none || !run.budgets.isEmpty {
            result.run = run.text
        }
        if let rules, let keys = holdings.bootKeys {
            let origins = Set(rules.approvers.compactMap(\.passkey?.origin))
            result.approving = RulesStatus.Approving(run: keys.live.publicKey.run, origins: origins.sorted())
            result.approving?.callerDigests = holdings.rules?.stamps.values.map(\.digest)
        }
        return result
    }

    /// Only in development, and only for a key that has never had rules.
    func signsEverything(hasHadRules: Bool) -> Bool { !identity.policy.rules.requiresSigningRules && !hasHadRules }
}
