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
    func loadRules(_ request: RulesText) throws -> WalletResult {
        let held = try HeldRules(JSONBody(request.json, RulesCalls.load.request))
        let rules = held.rules
        var decision = Decision()
        try changeRules { holdings in
            guard holdings.rules?.rules.hash != rules.hash || holdings.isFrozen else { return nil }
            let approvers = try judge(held, holdings)
            let text = "loaded version \(rules.version) of the rules, approved by \(approvers.joined(separator: ", "))"
            decision.operation = rules.hash
            if let last = request.context?.lastEntry {
                let event = AuditEvent(.rules, at: wallMilliseconds, text, decision)
                decision.receipt = try enter([event.fields], signing: .each, after: last)
            } else {
                audit.note(AuditEvent(.rules, at: wallMilliseconds, text, decision))
            }
            return held
        }
        let callers = Set(rules.callers.map(\.name))
        callRates.withLock { $0 = $0.filter { callers.contains($0.key) } }
        let answer = JSONValue.fields([
            "version": .number(rules.version), "hash": .hex(rules.hash), "receipt": decision.receipt?.json,
        ])
        return WalletResult(answer: answer.compact(), usesKey: false, decision)
    }

    /// - Returns: who has approved.
    private func judge(_ held: HeldRules, _ holdings: Holdings) throws -> [String] {
        guard let manifest = holdings.members?.checked else { throw EnclaveError(.internalFailure) }
        let (rules, members) = (held.rules, manifest.manifestSet)
        try rules.require(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
        guard let floor = holdings.floor else {
            throw RequestError(
                .olderRules, message: "The key came without \"rules\", so any rules could be outdated.",
                hint: "restart the enclave, then forward the whole answer of export-key, or let members unlock it")
        }
        guard floor.admits(rules) else {
            throw RequestError(
                .olderRules, "version",
                "is not above \(floor.version), which "
                    + (floor.isFrozen ? "is frozen" : "the enclave or its members have seen"),
                hint: "load the newest rules, or approve these with a higher version")
        }
        try rules.requireValid(at: wallMilliseconds)
        try Roster.requireOneNameForEachKey(members, rules.approvers)
        let verifier = MemberApprovals(roster: Roster(members), now: wallMilliseconds)
        let approvers = try verifier.approvers(held.approvals, ofRules: rules.hash)
        guard approvers.count >= members.threshold else {
            throw RequestError(
                .notEnoughApprovals, "approvals",
                "has \(approvers.count) of the \(members.threshold) members who must approve",
                hint: "each member runs renclave rules approve")
        }
        // A member's share can put the floor above a freeze, which a server's store still knows.
        for freeze in [floor, store?.provenFloor].compactMap(\.self) where freeze.isFrozen {
            let lifting = held.approvals.filter { $0.lifts(freezeOf: freeze.version) }
            guard try verifier.approvers(lifting, ofRules: rules.hash).count >= members.threshold else {
                throw RequestError(
                    .frozen, message: "Too few of the approvals name the freeze of version \(freeze.version).",
                    hint: "to end the freeze, members approve the proposal again")
            }
        }
        try requireTrueEntries(rules.names.wallets, holdings)
        return approvers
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
                    hint: "copy \"wallet\" of \"\(entry.name)\" from the wallet's file")
            }
            guard try wallet(of: secret).names.identifier == identifier else {
                throw RequestError(
                    .badRules, "wallets[\(place)].wallet_id", "is not the id of the sealed wallet \"\(entry.name)\"",
                    hint: "a wallet with a passphrase cannot have a name; list its wallet_id in the rule instead")
            }
        }
    }

    func heldRules() throws(EnclaveError) -> RulesText {
        RulesText(json: JSONValue.object(try read { $0.holdings.rules }?.members ?? []).compact())
    }

    func rulesStatus(of holdings: Holdings) -> RulesStatus {
        let rules = holdings.rules?.rules
        let signs: RulesStatus.Signing =
            rules.map { wallMilliseconds < $0.validUntil && !holdings.isFrozen ? .byRules : .nothing }
            ?? (signsEverything(hasHadRules: holdings.hasHadRules) ? .everything : .nothing)
        var result = RulesStatus(
            signs: signs, lowestVersion: holdings.floor?.lowestVersion, version: rules?.version,
            validUntil: rules?.validUntil,
            problem: holdings.rulesProblem)
        if let run = status(of: holdings), run.isFrozen || run.custody != .none || !run.budgets.isEmpty {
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

    // MARK: With the key to another enclave

    /// The signed floor and the rules. An enclave that knows no floor must not invent one.
    func forwardedRules(of holdings: Holdings, to setupKey: QuorumPublicKey) throws(QuorumError) -> [UInt8]? {
        guard let floor = holdings.floor, let key = holdings.key, !signsEverything(hasHadRules: holdings.hasHadRules)
        else { return nil }
        let signed: [(String, JSONValue)] = [
            ("version", .number(floor.version)), ("hash", .hex(floor.hash)),
            ("signature", .hex(try key.pair.sign(floor.message(for: setupKey)))),
        ]
        return JSONValue.object(signed.map(JSONMember.init) + (floor.isFrozen ? [] : holdings.rules?.members ?? []))
            .compact()
    }

    /// Reads what ``forwardedRules(of:to:)`` wrote. The quorum key vouches for the rules, so they outlast the members
    /// who approved them. Rules that this build cannot read do not stop the key: their version stays as the floor.
    func receivedRules(
        _ json: [UInt8]?, from quorumKey: QuorumPublicKey, to setupKey: QuorumPublicKey
    ) throws(EnclaveError) -> ReceivedRules {
        guard let json else {
            return ReceivedRules(floor: identity.policy.rules.requiresSigningRules ? nil : RulesFloor())
        }
        guard let body = try? JSONBody(answer: json, RulesFloor.forwardedFields),
            let floor = try? RulesFloor(body, from: quorumKey, to: setupKey)
        else { throw EnclaveError(.badSignature, field: "rules") }
        guard body.has(RulesCalls.document) else { return ReceivedRules(floor: floor) }
        do {
            return ReceivedRules(floor: floor, rules: try HeldRules(body))
        } catch let refusal as RequestError {
            return ReceivedRules(floor: floor, problem: HeldRules.problem(refusal, withVersion: floor.version))
        } catch {
            throw EnclaveError(.badSignature, field: "rules")
        }
    }
}

/// What came with a forwarded key.
struct ReceivedRules {
    let floor: RulesFloor?
    var rules: HeldRules?
    /// Why this build cannot use the rules.
    var problem: String?
}

extension RulesFloor {
    private static let version = Field("version", Whole<UInt64>(), "Of the floor.")
    private static let hash = Field("hash", Bytes("a hash", SHA256.byteCount), "Of the floor.")
    private static let signature = Field("signature", Bytes("a signature", P256.signatureBytes), "By the quorum key.")
    fileprivate static let forwardedFields = Fields([
        version, hash, signature, RulesCalls.document, RulesCalls.approvals,
    ])

    /// Reads a floor that the quorum key has signed for this receiver. A document beside it must have its hash.
    fileprivate init(_ body: JSONBody, from quorumKey: QuorumPublicKey, to setupKey: QuorumPublicKey) throws {
        // A share can raise the floor beyond 63 bits, which the form of the field does not read.
        self.init(version: try body.required(Self.version.name).amount(bits: 64).low, hash: try body[Self.hash])
        try quorumKey.verify(body[Self.signature], of: message(for: setupKey))
        if let document = try body[RulesCalls.document.name]?.utf8(), SHA256.digest(document) != hash {
            throw EnclaveError(.badSignature)
        }
    }
}
