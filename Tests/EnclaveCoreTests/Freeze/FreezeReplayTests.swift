// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Members
import ModelKit
import Protocol
import Quorum
import Rules
import Testing
import VectorKit

@testable import EnclaveCore

@Suite("the model of freezes and proposals, replayed against servers and members' records")
struct FreezeReplayTests {
    @Test(
        "after each step, both servers are in the model's state",
        arguments: [
            (["STEPS": 100], ["ended", "loaded", "outdated", "frozen by a share", "confirm", "hand_over_grant"]),
            (["STEPS": 100, "CHANGES": 1, "START": 2], ["keep_frozen", "change_members", "ended after a change"]),
        ])
    func replay(defines: [String: Int], outcomes: [String]) throws {
        let model = Model("freeze", defines: defines)
        var reached: Set<String> = []
        for seed in 1...RunLength.of(short: 8, long: 200) {
            let replay = try Replay()
            for step in try model.trace(seed: seed, statements: 1_000_000) {
                try replay.take(step, comment: "seed \(seed), after \(replay.lastStep)")
            }
            reached.formUnion(replay.reached)
        }
        #expect(reached.isSuperset(of: outcomes))
    }
}

/// Does each step of the model with real enclaves, signatures and stored states.
private final class Replay {
    private let world: BudgetWorld
    private let servers: [TestServer]
    private let freezes: [Freeze]
    private let grant: Grant?
    /// The model's sets of members: the original, the later and the rival one.
    private let memberships: [Membership]

    private var records = [FreezeKnowledge](repeating: FreezeKnowledge(), count: 3)
    private var highest: [UInt64] = [0, 1, 1]
    private var backup: [[UInt8]]
    /// Which of them each server has, and the backup.
    private var sets = [0, 0]
    private var backupSet = 0
    private var oldStatus: SignedText?
    private var approvals: [Int: [RulesApproval]] = [:]
    /// By member, freeze and version.
    private var resumptions: [[Int]: SignedText] = [:]

    private(set) var lastStep = ""
    /// The steps and outcomes that have occurred.
    private(set) var reached: Set<String> = []

    init() throws {
        let world = try BudgetWorld()
        self.world = world
        servers = try (0..<2).map { _ in try TestServer(in: world, .membersUnlock) }
        freezes = [world.freeze(0), world.freeze(1), world.freeze(2, by: world.approver.alias)]
        backup = servers[0].disk.copies
        let original = try Membership(of: servers[0])
        memberships = try [
            original, original.changed(keeping: 2, adding: "dave"),
            original.changed(keeping: 3, adding: "eve").changed(keeping: 3, adding: "mallory"),
        ]
        let holder = try world.unlock()
        _ = try holder.loadRules(world.rules(version: 1))
        _ = try holder.perform(world.grant(to: holder))
        grant = try holder.tamper { custody, _ in custody.grant }?.map {
            Grant(terms: $0.terms, endsAt: $0.endsAt, lowestVersion: 0, ledger: $0.ledger)
        }
    }

    func take(_ step: ModelStep, comment: Comment) throws {
        guard step.name != "server" else { return try compare(step, comment) }
        lastStep = step.description
        reached.insert(step.name)
        if try !takeAsMember(step) { try takeAsGateway(step, at: servers[step[0]]) }
    }

    private func compare(_ expected: ModelStep, _ comment: Comment) throws {
        let server = servers[expected[0]]
        let (machine, holdings) = (try server.status, try server.enclave.holdings)
        let log = machine.stored?.freezes ?? FreezeLog()
        func bits(_ isSet: (Freeze) -> Bool) -> Int {
            freezes.indices.filter { isSet(freezes[$0]) }.reduce(0) { $0 | 1 << $1 }
        }
        let confirmed = bits {
            StateChange.freeze($0).isStored(by: machine, quorumKey: world.quorumKey.fingerprint)
        }
        let signs = server.hasKey && holdings.rules != nil && server.refusal == nil
        let actual = [
            expected[0], server.hasKey ? 1 : 0, signs ? 1 : 0, confirmed, bits { log.ended[$0] != nil },
            Int(holdings.rules?.rules.version ?? 0), Int(machine.stored?.rulesVersion ?? 0),
        ]
        try #require(actual == expected.numbers, comment)
        if server.hasKey { try #require(holdings.freezes == log, comment) }
        if !log.ended.isEmpty { reached.insert(log.members.isEmpty ? "ended" : "ended after a change") }
    }

    /// An enclave refuses a whole call that has a stranger's signature, so the gateway leaves those out.
    private func isMember(_ alias: String?, at place: Int) -> Bool {
        memberships[sets[place]].quorum.draft.manifestSet.members.contains { $0.alias == alias }
    }

    // MARK: Members

    /// - Returns: false if the step is not a member's.
    private func takeAsMember(_ step: ModelStep) throws -> Bool {
        let member = step[0]
        switch step.name {
        case "freeze": records[0].add(try world.order(freezes[step[0]]))
        case "confirm": break
        case "look": try look(member, at: servers[step[1]])
        case "look_at_old_status": oldStatus.map { records[member].add($0) }
        case "unfreeze":
            let status = try look(member, at: servers[step[1]])
            try signResumption(member, under: Int(status.lastActive.version), shown: status.freezes.open)
        case "approve_proposal", "keep_frozen":
            let status = try look(member, at: servers[step[1]])
            if case .held(let version, _) = status.rules { highest[member] = max(highest[member], version) }
            try approve(member, version: step[2], base: status.lastActive)
            if step.name != "keep_frozen" { try signResumption(member, under: step[2]) }
        case "approve_file":
            highest[member] = UInt64(step[1])
            try approve(member, version: step[1], base: nil)
            try signResumption(member, under: step[1])
        case "lose_record":
            records[member] = FreezeKnowledge()
            highest[member] = 0
        case "unlock":
            let present = (0..<3).filter { $0 != step[1] }
            let server = servers[step[0]]
            let wasFrozen = try server.status.stored?.isFrozen == true
            try server.unlock(
                with: present.map { ($0, max(highest[$0], records[$0].log.lowestVersion), records[$0].forShare) },
                under: memberships[sets[step[0]]])
            if !wasFrozen, try server.enclave.holdings.isFrozen { reached.insert("frozen by a share") }
        default: return false
        }
        return true
    }

    @discardableResult
    private func look(_ member: Int, at server: TestServer) throws -> RunStatus {
        let signed = try server.signedStatus
        records[member].add(signed)
        return try #require(signed.status)
    }

    private func approve(_ member: Int, version: Int, base: RulesMark?) throws {
        approvals[version, default: []].append(try world.approval(ofVersion: version, by: member, base: base))
    }

    private func signResumption(_ member: Int, under version: Int, shown: [Freeze] = []) throws {
        let open = records[member].log.open + shown
        for (number, freeze) in freezes.enumerated() where open.contains(freeze) {
            let text = try world.resumption(of: [freeze], by: world.quorum.approvers[member], under: version)
            resumptions[[member, number, version]] = text
        }
    }

    // MARK: The gateway and the host

    private func takeAsGateway(_ step: ModelStep, at server: TestServer) throws {
        let (peer, members) = (servers[1 - step[0]], memberships[sets[step[0]]])
        switch step.name {
        case "order": try server.ask(.freeze, world.freezing(order: world.order(freezes[step[1]])).json)
        case "approver_freezes": _ = try server.enclave.perform(world.freezingByApprover(freezes[2]))
        case "resume":
            let texts = resumptions.values.filter { isMember($0.member, at: step[0]) }
            guard !texts.isEmpty else { return }
            try allowing([.olderRules, .notEnoughApprovals]) {
                _ = try server.enclave.perform(world.unfreezing(texts))
            }
        case "load": try load(version: step[1], at: step[0])
        case "change_members":
            sets[step[0]] = step[1]
            try server.ask(.manifest, memberships[step[1]].news.json)
        case "keep_status": oldStatus = try server.signedStatus
        case "old_status": if let oldStatus { try server.ask(.freeze, world.freezing(runs: [oldStatus]).json) }
        case "peer_status": try server.ask(.freeze, world.freezing(runs: [peer.signedStatus]).json)
        case "hand_over_grant":
            _ = try peer.enclave.tamper { [grant] custody, _ in custody.grant = grant }
            _ = try server.enclave.tamper { custody, _ in custody.grant = nil }
            _ = try server.enclave.perform(world.handover(from: peer.enclave, to: server.enclave))
        case "forward_key": try server.takeKey(from: peer, under: members)
        // A key from the disk comes with no claim, as these shares do.
        case "unlock_itself": try server.unlock(with: [(0, 0, []), (1, 0, [])], under: members)
        case "restart": try server.start()
        case "erase_disk": try server.eraseDisk()
        case "take_backup":
            backup = server.disk.copies
            backupSet = sets[0]
        case "restore_backup":
            server.disk.copies = backup
            sets[0] = backupSet
            try server.start()
        default: Issue.record("The replay lacks the step \(step.name).")
        }
    }

    private func load(version: Int, at place: Int) throws {
        let given = approvals[version, default: []].filter { isMember($0.memberAlias, at: place) }
        guard !given.isEmpty else { return }
        let server = servers[place]
        let before = try server.enclave.holdings
        try allowing([.olderRules, .notEnoughApprovals]) {
            _ = try server.enclave.loadRules(world.rules(version: version, approvals: given))
            reached.insert("loaded")
        }
        let document = world.mark(ofVersion: version)
        if given.contains(where: { $0.isOutdated(for: document, lastActive: before.lastActive) }) {
            reached.insert("outdated")
        }
    }

    /// The comparison that follows shows whether a refusal was right.
    private func allowing(_ reasons: [Reason], _ work: () throws -> Void) throws {
        do {
            try work()
        } catch  where reasons.contains(where: { $0 == Reason(of: error) }) {}
    }
}
