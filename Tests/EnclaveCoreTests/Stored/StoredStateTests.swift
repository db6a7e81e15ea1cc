// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
import Protocol
import Quorum
import Rules
import Synchronization
import Testing

@testable import EnclaveCore
@testable import StoredState

/// Each test begins with a server that has signed 400 of its 1000 wei.
@Suite("the stored state of a server")
struct StoredStateTests {
    private let world: BudgetWorld
    private let server: TestServer
    private let minute = TestServer.minute
    private let hour = TestServer.hour

    init() throws {
        world = try BudgetWorld()
        server = try TestServer(in: world)
        try server.grant()
        try server.pay(400, nonce: 0)
    }

    private func refusal(_ work: () throws -> Void) -> Reason? {
        do { try work() } catch { return Reason(of: error) }
        return nil
    }

    private func tell(approvals: Int = 2, _ change: (inout ManifestDraft) -> Void) throws {
        let later = try server.quorum.changed { draft in
            draft.namespaceNonce += 1
            change(&draft)
        }
        try server.ask(.manifest, later.boot(approvals: approvals).json)
    }

    @Test("a crash costs 1 %; a second one, a clean stop, and a crash after a quiet minute cost nothing")
    func reserve() throws {
        for _ in 0..<2 {
            try server.start()
            #expect(try server.spent == 410)
        }
        try server.pay(50)
        try server.stop()
        try server.start()
        try server.pay(40)
        server.pass(minute)
        try server.start()
        #expect(try server.spent == 500)
    }

    @Test("payments within the reserve write nothing")
    func quiet() throws {
        let before = server.disk.writes
        for _ in 0..<10 { try server.pay(1) }
        #expect(server.disk.writes == before)
        try server.pay(1)
        #expect(server.disk.writes == before + 2)
    }

    @Test("a payment whose response a crash has lost does not count again")
    func repeated() throws {
        for _ in 0..<2 { try server.start() }
        try server.pay(400, nonce: 0)
        #expect(try server.spent == 410)
    }

    @Test("downtime returns no budget, and running time does")
    func downtime() throws {
        for _ in 0..<6 {
            try server.stop()
            server.pass(59 * minute)
            try server.start()
        }
        for _ in 0..<4 { server.pass(hour) }
        #expect(try server.spent == 400)
        server.pass(5 * minute)
        #expect(try server.spent == 0)
    }

    @Test("a state that is too old or from the future gives nothing, also once the clock fits", arguments: [61, -2])
    func stale(_ minutes: Int64) throws {
        for step in [minutes, -minutes] {
            world.pass(step * minute)
            try server.start()
            #expect(!server.hasKey)
            #expect(try server.status.problem == (minutes > 0 ? StateFlaw.tooOld : .fromFuture).words)
        }
        try server.unlock()
        try server.start()
        #expect(refusal { try server.pay(1) } == .noGrant)
    }

    @Test("the counts of a lost grant are a lower bound for the next", arguments: [(0, 410), (400, 410), (700, 700)])
    func lowerBound(_ logged: Int, _ expected: Int) throws {
        world.pass(2 * hour)
        try server.start()
        try server.unlock()
        try server.start()
        try server.grant(spent: server.logged([(logged, BudgetWorld.start)]))
        #expect(try server.spent == UInt64(expected))
    }

    @Test("the age is judged when the key arrives, and writes without the key renew nothing", arguments: [29, 31])
    func lateMembers(_ minutes: Int64) throws {
        server.level = .membersUnlock
        world.pass(30 * minute)
        try server.start()
        #expect(try server.ask(.freeze, world.freeze(version: 1).json).grant == .stored)
        world.pass(minutes * minute)
        try server.unlock()
        #expect(server.hasGrant == (minutes < 30))
        #expect(refusal { try server.pay(1) } == .frozen)
    }

    @Test("a run that stood still for an hour, by either clock, drops its grant for good", arguments: [true, false])
    func suspended(_ isByWall: Bool) throws {
        (isByWall ? world.wall : server.running?.run.uptime)?.advance(by: hour + 1)
        #expect(refusal { try server.pay(1) } == .noGrant)
        #expect(try server.status.problem == MachineState.suspension)
        try server.start()
        #expect(server.hasKey && !server.hasGrant)
    }

    @Test("a confirmed freeze outlasts a torn write and the loss of a copy", arguments: 0..<2, [0, 50, 100])
    func tornFreeze(_ writes: Int, _ percent: Int) throws {
        let order = try world.freeze(version: 1).json
        server.disk.fail(after: writes, percent: percent)
        #expect(refusal { try server.ask(.freeze, order) } == .stateUnwritable)
        #expect(try server.status.stored?.isFrozen == false)
        try server.start()
        #expect(try server.ask(.freeze, order).stored?.isFrozen == true)
        let whole = server.disk.copies
        for place in 0..<4 {
            server.disk.copies = whole
            server.disk.copies[place] = [1]
            try server.start()
            #expect(refusal { try server.pay(1) } == .frozen)
        }
    }

    @Test("a failed write stops signing and handovers until a write succeeds, and costs nothing")
    func failedWrite() throws {
        let peer = try TestServer(in: world)
        server.disk.fail(percent: 50)
        for wei in [100, 1] { #expect(refusal { try server.pay(wei) } == .stateUnwritable) }
        #expect(refusal { _ = try world.handover(from: server.enclave, to: peer.enclave) } == .stateUnwritable)
        server.disk.mend()
        server.tick()
        try server.pay(600)
    }

    @Test("after a restart, nothing is signed until the gateway lets the enclave resume")
    func resuming() throws {
        try server.start(resuming: false)
        #expect(refusal { try server.pay(1) } == .floorUnknown)
        try server.ask(.resume)
        try server.pay(1)
    }

    @Test("shares replace a floor that a member only claimed, and grant and freeze stay", arguments: [true, false])
    func claim(_ freezes: Bool) throws {
        server.level = .membersUnlock
        try server.start()
        server.level = .unlocksItself
        try server.start()
        #expect(try server.status.problem == UnlockObstacle.noStoredKey.words)
        try server.unlock(claiming: .max)
        #expect(refusal { try server.load(version: 2) } == .olderRules)
        if freezes { try server.ask(.freeze, world.freeze(version: 1).json) }
        try server.start()
        #expect(try server.status.problem == UnlockObstacle.claimedVersion(.max).words)
        try server.unlock(claiming: 1)
        try server.start()
        #expect(refusal { try server.pay(0) } == (freezes ? .frozen : nil))
        try server.load(version: 2)
        #expect(try server.spent == 410)
    }

    @Test("a new build unlocks itself only with an approved manifest, and the old one then no more")
    func update() throws {
        let build = [UInt8](repeating: 7, count: 32)
        #expect(refusal { try tell(approvals: 1) { $0.pivot.hash = build } } == .notEnoughApprovals)
        server.build = build
        try server.start()
        #expect(try server.status.problem == UnlockObstacle.unapprovedBuild.words)
        try tell { $0.pivot.hash = build }
        for (build, unlocks) in [(Samples.applicationHash, true), (build, true), (Samples.applicationHash, false)] {
            server.build = build
            try server.start()
            #expect(server.hasGrant == unlocks)
        }
    }

    @Test("the machines of a later manifest count after a restart under the earlier one")
    func laterMachines() throws {
        try tell { $0.enclave.awsRootCertificate += [0x30, 0x82, 0, 1, 7] }
        #expect(try server.enclave.holdings.members?.nonce == 8)
        world.pass(2 * hour)
        try server.start()
        try server.unlock()
        #expect(try server.enclave.holdings.members?.nonce == 8)
    }

    @Test("a manifest after a missed one counts at once, so a machine that only the missed one lists stays out")
    func missedManifest() throws {
        try tell { $0.namespaceNonce += 1 }
        try tell { $0.enclave.awsRootCertificate += [0x30, 0x82, 0, 1, 7] }
        #expect(try server.enclave.holdings.members?.nonce == 9)
    }

    @Test("a manifest adds a machine only if it was proposed after the server's last change")
    func rivalMachines() throws {
        let genesis = try CheckedManifest(server.quorum.draft.manifest)
        try tell {
            $0.enclave.awsRootCertificate += [0x30, 0x82, 0, 1, 7]
            $0.enclave.qosCommit = ManifestLink.text(release: "r", nonce: 8, after: genesis)
        }
        func add(after base: CheckedManifest) throws {
            try tell {
                $0.namespaceNonce += 1
                $0.enclave.awsRootCertificate += [0x30, 0x82, 0, 1, 9]
                $0.enclave.qosCommit = ManifestLink.text(release: "r", nonce: 9, after: base)
            }
        }
        #expect(refusal { try add(after: genesis) } == .lowerNonce)
        try add(after: #require(server.enclave.holdings.members).checked)
        #expect(try server.enclave.holdings.members?.nonce == 9)
    }

    @Test("a change of members without its approvals is not stored")
    func strippedApprovals() throws {
        let (before, after) = try (server.quorum, server.quorum.changed { $0.namespaceNonce += 1 })
        let next = try CheckedManifest(after.draft.manifest)
        let step = try Succession(from: CheckedManifest(before.draft.manifest), to: next, epoch: 1, by: before.key)
        let commitments = try ShareCommitments(
            to: before.shares.map { SHA512.digest($0) }, of: next, key: before.key, after: [step])
        let request = try after.boot(commitments: CommitmentsText(commitments))
        #expect(refusal { try server.ask(.manifest, request.json) } == .notEnoughApprovals)
        #expect(refusal { _ = try server.enclave.learnMembers(request) } == .badManifest)
    }

    @Test(
        "a grant takes a stored freeze to a peer for good, also if the key came without a floor",
        arguments: [true, false])
    func floorOfGrant(isFrozenBeforeStart: Bool) throws {
        let peer = try TestServer(in: world)
        if isFrozenBeforeStart { try server.ask(.freeze, world.freeze(version: 1).json) }
        try server.start()
        try server.enclave.changeHoldings { $0.floor = nil }
        if !isFrozenBeforeStart { try server.ask(.freeze, world.freeze(version: 1).json) }
        _ = try peer.enclave.perform(world.handover(from: server.enclave, to: peer.enclave))
        #expect(refusal { try peer.pay(1) } == .frozen)
        try peer.start()
        #expect(refusal { try peer.pay(1) } == .frozen)
    }

    @Test("a freeze goes with the grant also beside a higher claim, which the receiver forgets")
    func freezeBesideClaim() throws {
        let peer = try TestServer(in: world)
        try server.ask(.freeze, world.freeze(version: 1).json)
        try server.enclave.changeHoldings { $0.floor = RulesFloor(version: 7) }
        _ = try peer.enclave.perform(world.handover(from: server.enclave, to: peer.enclave))
        try peer.start()
        if !peer.hasKey { try peer.unlock() }
        #expect(refusal { try peer.pay(1) } == .frozen)
    }

    @Test("a machine that fails to read its disk does not sign that it has no grant")
    func unreadable() throws {
        server.disk.content.withLock { $0.failsToRead = true }
        try server.start()
        #expect(try server.status.grant == .stored)
        #expect(try server.status.problem == StateFlaw.unreadable.words)
    }

    @Test("a removed machine erases its stored key, and takes no shares")
    func removed() throws {
        try tell { $0.enclave.awsRootCertificate = [0x30, 0x82, 0, 1, 7] }
        try server.start()
        #expect(!server.hasKey)
        #expect(throws: EnclaveError(.removedMachine)) { try server.unlock() }
    }

    @Test("the state belongs to one quorum key")
    func otherKey() throws {
        world.pass(2 * hour)
        try server.start()
        let other = try KnownQuorum(seed: String(repeating: "12", count: 32)).changed {
            $0.enclave.pcr3 = ServerLevel.unlocksItself.pcr3
        }
        #expect(throws: EnclaveError(.stateOfOtherKey)) { try server.enclave.bootStandard(other.boot(approvals: 2)) }
        #expect(refusal { try server.ask(.manifest, other.boot(approvals: 2).json) } == .otherQuorumKey)
    }
}
