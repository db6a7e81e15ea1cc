// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import Rules
import Synchronization
import Testing
import TextFormats
import VectorKit

@testable import EnclaveCore
@testable import StoredState

/// Two servers, a thief with the caller's key, and bad luck: power cuts that tear writes, copies that rot, and backups
/// that are restored.
private struct UnluckyFleet {
    /// The design without one of its rules.
    enum Weakness: CaseIterable {
        case copiesInTurn, reserveNotCounted, handoverBeforeWrite, noAgeLimit
    }

    private static let limit = 1000
    private static let window = 4 * TestServer.hour

    private let world: BudgetWorld
    private let servers: [TestServer]
    private let weakness: Weakness?
    private var random: SeededGenerator
    private var backups: [(server: TestServer, copies: [[UInt8]], time: Int64)] = []
    /// When each server last had the key.
    private var lastAlive: [Int64]
    private var signed: [(wei: Int, time: Int64)] = []
    private var nonce = 0
    private(set) var mostInAWindow = 0
    private(set) var counts: [String: Int] = [:]

    var isOverLimit: Bool { mostInAWindow > Self.limit }

    init(seed: UInt64, level: ServerLevel = .unlocksItself, weakness: Weakness? = nil) throws {
        world = try BudgetWorld()
        servers = try [TestServer(in: world, level), TestServer(in: world, level)]
        lastAlive = [world.now, world.now]
        self.weakness = weakness
        random = SeededGenerator(seed: seed)
        try servers[0].grant()
        for server in servers { server.disk.content.withLock { $0.takesTurns = weakness == .copiesInTurn } }
    }

    private mutating func number(below limit: Int) -> Int { Int(random.next() % UInt64(limit)) }
    private mutating func count(_ event: String) { counts[event, default: 0] += 1 }

    mutating func step() {
        let server = servers[number(below: 2)]
        switch number(below: 1000) {
        case ..<120: pass(minutes: 1 + number(below: 8))
        case ..<135: server.crash()
        case ..<140: try? server.stop()
        case ..<160: server.disk.fail(after: number(below: 4), percent: min(100, number(below: 130)))
        case ..<180: try? handOver()
        case ..<190: backups.append((server, server.disk.copies, world.now))
        case ..<220: try? askMembers()
        case ..<380: if server.running == nil { try? start(server) }
        default: try? spend(at: server)
        }
        for (place, server) in servers.enumerated() where server.hasKey { lastAlive[place] = world.now }
        for server in servers where server.disk.hasFailed && server.running != nil {
            // A disk can also fail for a moment, while the machine goes on.
            if number(below: 4) == 0 { server.disk.mend() } else { server.crash() }
            count("torn")
        }
    }

    private func pass(minutes: Int) {
        world.pass(Int64(minutes) * TestServer.minute)
        for server in servers { server.tick(after: Int64(minutes) * TestServer.minute) }
    }

    private mutating func spend(at server: TestServer) throws {
        guard server.hasGrant else { return }
        let wei = [1, 4, 9, 9, 40, 100][number(below: 6)]
        nonce += 1
        try server.pay(wei, nonce: nonce)
        signed = signed.filter { $0.time >= world.now - Self.window } + [(wei, world.now)]
        mostInAWindow = max(mostInAWindow, signed.map(\.wei).reduce(0, +))
        count("signed")
    }

    private mutating func start(_ server: TestServer) throws {
        let old = backups.last { $0.server === server && world.now - $0.time > TestServer.hour }
        if let old, number(below: 10) == 0 {
            server.disk.copies = old.copies
            count("restored")
        } else if number(below: 3) == 0 {
            server.disk.copies[number(below: 4)] = [1]
            count("rotten")
        }
        if weakness == .reserveNotCounted { try server.editCounts { $0.reserve = [:] } }
        if weakness == .noAgeLimit { try server.editCounts { [world] in $0.time = Moment(milliseconds: world.now) } }
        try server.start()
        if !server.hasKey { try server.unlock() }
        if try server.enclave.holdings.rules == nil { try server.load(version: 1) }
        if server.hasGrant { count("returned") }
    }

    private mutating func handOver() throws {
        guard let giver = servers.first(where: \.hasGrant), let taker = servers.first(where: { $0 !== giver }) else {
            return
        }
        let before = giver.disk.copies
        let message = try world.handover(from: giver.enclave, to: taker.enclave)
        if number(below: 3) == 0 {
            giver.crash()
            if weakness == .handoverBeforeWrite { giver.disk.copies = before }
        }
        _ = try taker.enclave.perform(message)
        count("handed over")
    }

    /// Members approve a new grant if each server shows that it has none, or has been off for more than an hour.
    private mutating func askMembers() throws {
        guard !servers.contains(where: \.hasGrant) else { return }
        for (server, time) in zip(servers, lastAlive) where world.now - time <= TestServer.hour {
            guard try server.status.grant == .none else { return }
        }
        guard let server = servers.first(where: \.hasKey) else { return }
        try server.grant(spent: server.logged(signed))
        count("granted")
    }
}

@Suite("budgets of servers through power cuts and restores")
struct PowerCutTests {
    @Test("in random steps, no window passes the limit", arguments: ServerLevel.allCases)
    func limitHolds(_ level: ServerLevel) throws {
        var fleet = try UnluckyFleet(seed: level == .unlocksItself ? 46 : 47, level: level)
        let steps = RunLength.of(short: 4000, long: 40_000)
        for step in 0..<steps {
            fleet.step()
            try #require(!fleet.isOverLimit, "step \(step)")
        }
        let events = ["signed", "torn", "restored", "rotten", "returned", "handed over", "granted"]
        #expect(events.allSatisfy { fleet.counts[$0, default: 0] >= steps / 2000 }, "\(fleet.counts)")
        #expect(fleet.mostInAWindow >= 990)
    }

    @Test("each weakened design is caught", arguments: 0..<4)
    func weakened(_ place: Int) throws {
        var fleet = try UnluckyFleet(seed: 46, weakness: UnluckyFleet.Weakness.allCases[place])
        for _ in 0..<40_000 where !fleet.isOverLimit { fleet.step() }
        #expect(fleet.isOverLimit)
    }
}
