// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Primitives
import Protocol
import Quorum
import Rules
import TextFormats

@testable import EnclaveCore

/// What members and an approver sign about freezes and proposals.
extension BudgetWorld {
    var quorumKey: QuorumPublicKey { quorum.key.publicKey }

    func freeze(_ number: UInt8, by author: String) -> Freeze {
        Freeze(identifier: [UInt8](repeating: number, count: 16), author: author, time: Self.start + Int64(number))
    }

    func freeze(_ number: UInt8, byMember place: Int = 0) -> Freeze {
        freeze(number, by: quorum.approvers[place].alias)
    }

    func order(_ freeze: Freeze, signedBy member: Member? = nil) throws -> SignedText {
        let key = (member ?? quorum.approvers.first { $0.alias == freeze.author } ?? caller).key
        return try TextPurpose.freeze.sign(freeze.orderText, as: freeze.author, with: key, for: quorumKey)
    }

    func freezing(order: SignedText? = nil, runs: [SignedText] = []) -> RunRequest {
        var body = JSONObject()
        if let order { body.write(FreezeCalls.order) { order.write(to: &$0) } }
        body.write(BudgetCalls.runs, texts: runs)
        return RunRequest(.freeze, json: body.finished())
    }

    func freezingByApprover(_ freeze: Freeze) throws -> RunRequest {
        var body = JSONObject()
        body.write(Freeze.Keys.keys.identifier, freeze.identifier)
        body.write(Freeze.Keys.keys.time, freeze.time)
        let signature = try approver.key.sign(freeze.approverMessage(quorumKey: quorumKey.fingerprint))
        ApproverSignature(name: approver.alias, signature: signature, assertion: nil).write(to: &body)
        return RunRequest(.freezeByApprover, json: body.finished())
    }

    func resumption(
        of freezes: [Freeze], by member: Member, under version: Int, for key: QuorumPublicKey? = nil
    ) throws -> SignedText {
        let text = Resumption(member: member.alias, freezes: freezes, rules: mark(ofVersion: version)).text
        return try TextPurpose.resumption.sign(text, as: member.alias, with: member.key, for: key ?? quorumKey)
    }

    func unfreezing(_ resumptions: [SignedText]) -> RunRequest {
        var body = JSONObject()
        body.write(FreezeCalls.resumptions, texts: resumptions)
        return RunRequest(.unfreeze, json: body.finished())
    }

    /// By the first two members.
    func unfreezing(_ freezes: [Freeze], under version: Int = 1) throws -> RunRequest {
        unfreezing(try quorum.approvers.prefix(2).map { try resumption(of: freezes, by: $0, under: version) })
    }

    /// Of the rules that a ``TestServer`` loads.
    func mark(ofVersion version: Int) -> RulesMark {
        RulesMark(version: UInt64(version), hash: SHA256.digest(Array(document(version: version, window: "4h").utf8)))
    }

    /// - Parameter base: nil for an approval in a file.
    func approval(ofVersion version: Int, by place: Int, base: RulesMark?) throws -> RulesApproval {
        let (member, lifts) = (quorum.approvers[place], base.map { _ in UInt64(0) })
        let message = RulesApproval.message(
            forHash: mark(ofVersion: version).hash ?? [], liftsFreeze: lifts, base: base)
        let signed = OperationApproval(memberAlias: member.alias, signature: try member.key.sign(message))
        return RulesApproval(signed, liftsFreeze: lifts, base: base)
    }

    func rules(version: Int, approvals: [RulesApproval]) -> RulesText {
        let fields: JSONValue = .fields([
            "document": .string(document(version: version, window: "4h")), "approvals": .array(approvals.map(\.json)),
        ])
        return RulesText(json: fields.compact())
    }
}

/// A manifest of a ``TestServer`` with its commitments. The shares stay the same through all changes.
struct Membership {
    private(set) var quorum: KnownQuorum
    private(set) var commitments: CommitmentsText?

    init(of server: TestServer) throws {
        quorum = try server.quorum
        commitments = try quorum.commitments()
    }

    var news: BootStandardRequest { get throws { try quorum.boot(approvals: 2, commitments: commitments) } }

    var withoutCommitments: Membership {
        var stripped = self
        stripped.commitments = nil
        return stripped
    }

    /// After a change that keeps so many of the first members, and adds a newcomer.
    func changed(keeping count: Int, adding name: String) throws -> Membership {
        var next = self
        let members = try quorum.approvers.prefix(count) + [Member(name)]
        next.quorum.draft.namespaceNonce += 1
        next.quorum.draft.manifestSet = MemberSet(threshold: 2, members: members.map(\.member))
        let (before, after) = try (CheckedManifest(quorum.draft.manifest), CheckedManifest(next.quorum.draft.manifest))
        let earlier = try commitments?.decoded().successions ?? []
        let step = try Succession(from: before, to: after, epoch: UInt32(earlier.count + 1), by: quorum.key)
        let hashes = quorum.shares.map { SHA512.digest($0) }
        next.commitments = CommitmentsText(
            try ShareCommitments(to: hashes, of: after, key: quorum.key, after: earlier + [step]))
        return next
    }
}

extension TestServer {
    var signedStatus: SignedText {
        get throws { try SignedText(json: enclave.perform(RunRequest(.status, json: [])).answer) }
    }

    /// Why a payment is refused, apart from the grant; nil if it would be signed.
    var refusal: Reason? {
        do {
            try pay(0)
            return nil
        } catch {
            return Reason(of: error) == .noGrant ? nil : Reason(of: error)
        }
    }

    func eraseDisk() throws {
        disk.copies = [[], [], [], []]
        try start()
    }

    /// Unlocks with the shares of two members, each with the version and the freezes that their approval names.
    func unlock(with claims: [(place: Int, version: UInt64, freezes: [UInt8])], under given: Membership? = nil) throws {
        let members = try given ?? Membership(of: self)
        let scene = try members.quorum.scene(on: running?.run, approvals: 2, commitments: members.commitments)
        let shares = try claims.map { place, version, freezes in
            try scene.sealed(place) { sealed in
                let message = ShareApproval.message(
                    manifestHash: scene.manifestHash, ephemeralKey: scene.setupKey, sealedShare: sealed,
                    rulesVersion: version, freezes: freezes)
                let signature = try scene.members[place].key.sign(message)
                return ApprovalOfShare(signature: signature, rulesVersion: version, freezes: freezes).bytes
            }
        }
        _ = try enclave.injectShares(namespace: scene.namespace, shares)
    }

    /// - Parameter tamper: changes what goes with the key, as a hostile gateway could.
    func takeKey(
        from giver: TestServer, under given: Membership? = nil, tamper: ([UInt8]?) throws -> [UInt8]? = { $0 }
    ) throws {
        let members = try given ?? Membership(of: self)
        _ = try enclave.shareManifest(members.quorum.shareRequest(commitments: members.commitments))
        guard let setup = try enclave.holdings.bootKeys?.setup?.publicKey else { throw EnclaveError(.noManifest) }
        let exported = try giver.enclave.export(world.quorum.key, with: giver.enclave.holdings, to: setup)
        _ = try enclave.injectKey(
            InjectKeyRequest(
                ciphertext: exported.ciphertext, signature: exported.signature, rules: tamper(exported.rules)))
    }
}
