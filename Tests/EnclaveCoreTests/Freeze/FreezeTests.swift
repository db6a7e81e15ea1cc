// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import Rules
import Testing
import TextFormats

@testable import EnclaveCore
@testable import StoredState

@Suite("a freeze in a server's enclave")
struct FreezeTests {
    private let world: BudgetWorld
    private let server: TestServer
    private let freeze: Freeze

    init() throws {
        world = try BudgetWorld()
        server = try TestServer(in: world, .membersUnlock)
        freeze = world.freeze(1)
        _ = try server.enclave.perform(world.freezing(order: world.order(freeze)))
    }

    private func refusal(of request: RunRequest) -> Reason? {
        do { _ = try server.enclave.perform(request) } catch { return Reason(of: error) }
        return nil
    }

    @Test("newer rules load, a share claims a higher version, and only a resumption ends it")
    func onlyResumption() throws {
        try server.load(version: 2)
        #expect(server.refusal == .frozen)
        try server.start()
        try server.unlock(claiming: 3)
        try server.load(version: 3)
        #expect(server.refusal == .frozen)
        #expect(try refusal(of: world.unfreezing([freeze], under: 3)) == nil)
        #expect(server.refusal == nil)
    }

    @Test("a forged, foreign, single, early or replayed resumption ends nothing")
    func badResumptions() throws {
        let members = world.quorum.approvers
        let good = try world.resumption(of: [freeze], by: members[0], under: 1)
        let otherKey = try KnownQuorum(seed: String(repeating: "12", count: 32)).key.publicKey
        let second = try world.resumption(of: [freeze], by: members[1], under: 1)
        let rows: [(SignedText, Reason)] = [
            (SignedText(second.text, signature: good.signature, member: second.member), .badApproval),
            (try world.resumption(of: [freeze], by: members[1], under: 1, for: otherKey), .badApproval),
            (try world.resumption(of: [freeze], by: world.approver, under: 1), .unknownMember),
            (good, .notEnoughApprovals),
            (try world.resumption(of: [freeze], by: members[1], under: 2), .olderRules),
            (try world.resumption(of: [world.freeze(1, byMember: 1)], by: members[1], under: 1), .notEnoughApprovals),
        ]
        for (other, reason) in rows {
            #expect(refusal(of: world.unfreezing([good, other])) == reason)
            #expect(server.refusal == .frozen)
        }
        let both = world.unfreezing([good, second])
        #expect(refusal(of: both) == nil)
        #expect(try refusal(of: world.freezing(order: world.order(freeze))) == nil)
        #expect(server.refusal == nil)
        #expect(try refusal(of: world.freezing(order: world.order(world.freeze(2)))) == nil)
        #expect(refusal(of: both) == .notEnoughApprovals)
        #expect(server.refusal == .frozen)
    }

    @Test("an order by someone who is not a member is refused, also with a member's name")
    func strangers() throws {
        let stranger = try world.order(world.freeze(2, by: "former"))
        #expect(refusal(of: world.freezing(order: stranger)) == .unknownMember)
        #expect(
            try refusal(of: world.freezing(order: world.order(world.freeze(2), signedBy: world.caller))) == .badApproval
        )
        #expect(try server.enclave.holdings.freezes.open == [freeze])
    }

    @Test("an approver's flood is bounded, removes no freeze, and keeps no member from freezing or resuming")
    func flood() throws {
        let flood = (10..<40).map { world.freeze($0, by: world.approver.alias) }
        let refusals = try flood.map { try refusal(of: world.freezingByApprover($0)) }
        #expect(refusals.count { $0 == nil } == FreezeLog.mostOpen && refusals.last == .frozen)
        #expect(try refusal(of: world.freezing(order: world.order(world.freeze(2)))) == nil)
        let open = try server.enclave.holdings.freezes.open
        #expect(open == [freeze, world.freeze(2)] + flood.prefix(FreezeLog.mostOpen))
        #expect(try refusal(of: world.unfreezing(open)) == nil)
        #expect(server.refusal == nil)
    }

    @Test("a gateway can't remove the freezes from a forwarded key")
    func strippedFromKey() throws {
        let peer = try TestServer(in: world, .membersUnlock)
        try peer.eraseDisk()
        #expect(throws: EnclaveError(.badSignature, field: "rules")) {
            try peer.takeKey(from: server) { json in
                guard case .object(let members) = try JSONValue(parsing: json ?? []) else { return nil }
                return JSONValue.object(members.filter { $0.name != "freezes" }).compact()
            }
        }
        try peer.takeKey(from: server)
        #expect(peer.refusal == .frozen)
    }

    @Test("a gateway can't remove the freezes from a share")
    func strippedFromShare() throws {
        try server.eraseDisk()
        let scene = try server.quorum.scene(
            on: server.running?.run, approvals: 2, commitments: server.quorum.commitments())
        let stripped = try scene.sealed(0) { sealed in
            let message = ShareApproval.message(
                manifestHash: scene.manifestHash, ephemeralKey: scene.setupKey, sealedShare: sealed, rulesVersion: 1,
                freezes: FreezeLog(open: [freeze]).text)
            return ApprovalOfShare(signature: try scene.members[0].key.sign(message), rulesVersion: 1).bytes
        }
        try scene.expect([stripped], [.badApproval], held: 0)
    }

    @Test("one member's share ends no freeze")
    func shareThatClaimsAnEnd() throws {
        var log = FreezeLog(open: [freeze])
        _ = log.resume(
            by: [Resumption(member: "", freezes: [freeze], rules: .noRules)], threshold: 1, holding: .noRules, at: 1)
        try server.start()
        try server.unlock(with: [(0, 1, log.text), (1, 1, log.text)])
        #expect(server.refusal == .frozen)
    }

    @Test("a member who repeats their share can't fill the log")
    func repeatedShare() throws {
        try server.eraseDisk()
        let floods = (0..<4).map { round in
            FreezeLog(open: (0..<FreezeLog.mostInShare).map { world.freeze(UInt8($0), by: "name \(round)") }).text
        }
        try server.unlock(with: floods.map { (0, 1, $0) } + [(1, 1, FreezeLog(open: [freeze]).text)])
        let open = try server.enclave.holdings.freezes.open
        #expect(open.count == FreezeLog.mostInShare + 1 && open.contains(freeze))
    }

    @Test("a state that can't be read keeps the enclave frozen until members resume")
    func damagedState() throws {
        server.disk.copies = server.disk.copies.map { Array($0.prefix(80)) }
        try server.start()
        try server.unlock(claiming: 1)
        try server.load(version: 1)
        let open = try server.enclave.holdings.freezes.open
        #expect(open.map(\.author) == [MachineState.damagedState] && server.refusal == .frozen)
        #expect(try refusal(of: world.unfreezing(open)) == nil)
        #expect(server.refusal == nil)
    }

    @Test("a stored freeze in the released form outranks a share's claim")
    func releasedFormBesideClaim() throws {
        #expect(try refusal(of: world.unfreezing([freeze])) == nil)
        try server.start()
        try server.ask(.freeze, world.freeze(version: 1).json)
        try server.unlock(claiming: 3)
        #expect(try world.status(server.enclave).rules == .voided(version: 1, validUntil: BudgetWorld.end))
        try server.load(version: 3)
        #expect(server.refusal == nil)
    }

    @Test("a removed machine signs statuses and hands over its grant, but signs no payment and takes no grant")
    func removedMachine() throws {
        #expect(try refusal(of: world.unfreezing([freeze])) == nil)
        let peer = try TestServer(in: world, .membersUnlock)
        try server.grant()
        let without = try server.quorum.changed {
            $0.namespaceNonce += 1
            $0.enclave.awsRootCertificate = [0x30, 0x82, 0, 1, 7]
        }
        #expect(try server.ask(.manifest, without.boot(approvals: 2).json).isRemoved)
        #expect(server.refusal == .unlistedMachine)
        _ = try peer.enclave.perform(world.handover(from: server.enclave, to: peer.enclave))
        try peer.pay(1)
        #expect(refusal(of: RunRequest(.challenge, json: [])) == .unlistedMachine)
    }
}

@Suite("which approvals of rules add up")
struct ApprovalTallyTests {
    private static func mark(_ version: UInt64, _ document: UInt8 = 0) -> RulesMark {
        RulesMark(version: version, hash: [UInt8](repeating: document, count: 32))
    }

    @Test(
        "version 5 loads only with two members who have the same base, if no other rules have replaced it",
        arguments: [
            ([mark(1), mark(1)], mark(1), nil), ([mark(1), mark(2)], mark(1), .notEnoughApprovals),
            ([mark(1), mark(2)], mark(2), .olderRules), ([mark(1), mark(1)], mark(2), .olderRules),
            ([mark(1), mark(2), mark(2)], mark(2), nil), ([mark(2), mark(2)], mark(1), nil),
            ([mark(2), mark(2)], .noRules, nil), ([mark(1), mark(1)], mark(5), nil),
            ([mark(2, 1), mark(2, 1)], mark(2), .olderRules), ([nil, nil], mark(4), nil),
            ([nil, mark(1)], mark(1), .notEnoughApprovals), ([mark(1)], mark(2), .olderRules),
        ] as [([RulesMark?], RulesMark, Reason?)])
    func bases(_ bases: [RulesMark?], lastActive: RulesMark, expected: Reason?) {
        let approvals = bases.enumerated().map { place, base in
            RulesApproval(OperationApproval(memberAlias: "member \(place)", signature: []), base: base)
        }
        let tally = ApprovalTally(document: Self.mark(5), threshold: 2, lastActive: lastActive, voidedVersion: nil)
        var reason: Reason?
        do { _ = try tally.counted(approvals + approvals) } catch { reason = error.reason }
        #expect(reason == expected)
    }
}
