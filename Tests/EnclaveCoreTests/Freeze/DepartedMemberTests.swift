// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Members
import Protocol
import Quorum
import Testing

@testable import EnclaveCore

@Suite("a freeze that a departed member has helped to end at an enclave that wasn't told")
struct DepartedMemberTests {
    private let world: BudgetWorld
    private let told: TestServer
    private let untold: TestServer
    private let later: Membership
    private let freeze: Freeze

    init() throws {
        let world = try BudgetWorld()
        let freeze = world.freeze(1)
        self.world = world
        self.freeze = freeze
        told = try TestServer(in: world, .membersUnlock)
        untold = try TestServer(in: world, .membersUnlock)
        later = try Membership(of: told).changed(keeping: 2, adding: "dave")
        for server in [told, untold] { _ = try server.enclave.perform(world.freezing(order: world.order(freeze))) }
        _ = try told.enclave.learnMembers(later.news)
        let resumptions = try [0, 2].map {
            try world.resumption(of: [freeze], by: world.quorum.approvers[$0], under: 1)
        }
        _ = try untold.enclave.perform(world.unfreezing(resumptions))
    }

    private func deliverStatus(to server: TestServer) throws {
        try server.ask(.freeze, world.freezing(runs: [untold.signedStatus]).json)
    }

    private func expectFrozenUntilPresentMembersResume(_ server: TestServer) throws {
        #expect(server.refusal == .frozen)
        _ = try server.enclave.perform(world.unfreezing([freeze]))
        #expect(server.refusal == nil)
    }

    @Test("stays open through that enclave's status, grant and key, also on the disk of a locked server")
    func carriers() throws {
        try deliverStatus(to: told)
        try untold.grant()
        _ = try told.enclave.perform(world.handover(from: untold.enclave, to: told.enclave))
        try told.start()
        try deliverStatus(to: told)
        try told.takeKey(from: untold)
        try expectFrozenUntilPresentMembersResume(told)
    }

    @Test("stays open if the gateway withholds the commitments that show the change")
    func strippedCommitments() throws {
        let joining = try TestServer(in: world, .membersUnlock)
        try joining.eraseDisk()
        try joining.takeKey(from: told, under: later.withoutCommitments)
        try deliverStatus(to: joining)
        try expectFrozenUntilPresentMembersResume(joining)
    }

    @Test("opens again at that enclave once it has been told")
    func toldLater() throws {
        try untold.ask(.manifest, later.news.json)
        try untold.start()
        try untold.unlock()
        try deliverStatus(to: told)
        try untold.ask(.freeze, world.freezing(runs: [told.signedStatus]).json)
        try expectFrozenUntilPresentMembersResume(untold)
    }

    @Test("stays in a member's record and share, whichever status they see first", arguments: [false, true])
    func record(isEndFirst: Bool) throws {
        var record = FreezeKnowledge()
        for server in isEndFirst ? [untold, told] : [told, untold] { record.add(try server.signedStatus) }
        #expect(record.forShare == FreezeLog(open: [freeze]).text)
        try expectFrozenUntilPresentMembersResume(told)
        record.add(try told.signedStatus)
        #expect(record.forShare.isEmpty && record.evidence.count == 1)
    }
}
