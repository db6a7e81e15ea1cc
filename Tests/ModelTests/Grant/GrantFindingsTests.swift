// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Rules
import Session
import Testing

@testable import EnclaveCore
@testable import Members

/// Members who answer truthfully, and a host that delivers whatever a run accepts.
private struct Scene {
    var fleet: GrantFleet
    var members: GrantMembers

    init(on machines: [Machine] = []) throws {
        fleet = GrantFleet(on: machines)
        members = try GrantMembers()
    }

    func showing(_ runs: Int..., waiting: [UInt8]? = nil) throws -> GrantSituation {
        var situation = GrantSituation(offers: [], waiting: waiting)
        situation.runs = try runs.map(fleet.status(ofRun:))
        return situation
    }

    /// Runs a command up to its verdict or its question. The host shows each situation in turn, and repeats the last.
    ///
    /// - Parameter stopOthers: makes the answer "yes" true, and returns the later proofs; nil to stop at the question.
    mutating func command(
        of member: Int, until end: Int, _ first: GrantSituation,
        stopOthers: ((inout Scene) throws -> [GrantSituation])? = nil
    ) throws {
        let decision = members.decision(of: member, untilTick: end, in: fleet)
        var proofs = [first]
        var step = decision.begin(in: first, at: fleet.now)
        if case .askWhetherGone(let doubt, _, let draft) = step, let stopOthers {
            proofs = try stopOthers(&self)
            step = decision.resume(draft, despite: doubt, if: true)
        }
        while case .proveAgain(let check) = decision.acceptingFigures(step) {
            step = decision.resume(check, in: proofs.count > 1 ? proofs.removeFirst() : proofs[0], at: fleet.now)
        }
        if case .finish(let verdict) = step { try members.carryOut(verdict, of: member, at: fleet.now) }
    }

    mutating func deliver(to run: Int) {
        for combination in members.combinations { try? fleet.take(combination.approved, at: run) }
        fleet.write(run)
    }

    mutating func handOver(from giver: Int, to receiver: Int) throws {
        try fleet.challenge(receiver)
        try fleet.give(from: giver, to: receiver)
        try fleet.receive(receiver)
        fleet.write(receiver)
    }

    /// Members 0 and 1 give a run the first grant.
    mutating func grant(to run: Int, until end: Int) throws {
        for member in 0...1 { try command(of: member, until: end, showing(run)) }
        deliver(to: run)
    }

    /// Adds the members' approvals of a new grant for this run.
    func backing(_ run: Int, in situation: GrantSituation) -> GrantSituation {
        var backed = situation
        backed.approvals = members.records.compactMap { $0?.first }.filter {
            $0.grant == fleet.runs[run].custody.ticket
        }
        .map { ("another", $0) }
        return backed
    }
}

/// Each of these gave two holders although every answer was true. The model has each as a planted fault, 14 to 18.
@Suite("what the grant's model has found")
struct GrantFindingsTests {
    @Test("a grant that ended while a member's approval of another was open is not renewed by that member")
    func endedEarly() throws {
        var scene = try Scene()
        try scene.command(of: 2, until: 3, scene.showing(1))
        try scene.grant(to: 0, until: 1)
        scene.fleet.tick()
        try scene.command(of: 1, until: 3, scene.showing(1))
        scene.deliver(to: 1)
        scene.fleet.tick()
        for member in [0, 2] { try scene.command(of: member, until: 3, scene.showing(0)) }
        scene.deliver(to: 0)
        #expect(scene.fleet.holders == 1)
    }

    @Test("a member who has renewed a grant is asked until that end, also after approving a shorter one")
    func laterEnd() throws {
        var scene = try Scene()
        try scene.grant(to: 0, until: 1)
        scene.fleet.tick()
        for member in 0...1 { try scene.command(of: member, until: 3, scene.showing(0)) }
        // Member 2 prefers run 1, so replaces the ended grant where it is, and member 0 joins.
        try scene.command(of: 2, until: 2, scene.showing(1))
        try scene.command(of: 2, until: 2, scene.showing(0)) { [try $0.showing(0)] }
        scene.fleet.restart(1)
        try scene.command(of: 0, until: 2, scene.backing(0, in: scene.showing(0))) { [try $0.showing(0)] }
        scene.fleet.tick()
        scene.deliver(to: 0)
        for member in [0, 2] { try scene.command(of: member, until: 3, scene.showing(1)) }
        scene.deliver(to: 1)
        #expect(scene.fleet.holders == 1)
    }

    @Test("an enclave that a member unlocks cannot hide the grant while another run gets a new one")
    func waiting() throws {
        var scene = try Scene()
        try scene.grant(to: 0, until: 1)
        try scene.command(of: 2, until: 1, scene.showing(1))
        let shown = try scene.backing(1, in: scene.showing(1, waiting: scene.fleet.runs[2].custody.ticket))
        try scene.command(of: 0, until: 1, shown) { scene in
            try scene.handOver(from: 0, to: 2)
            scene.fleet.restart(0)
            return [shown]
        }
        scene.deliver(to: 1)
        #expect(scene.fleet.holders == 1)
    }

    @Test("two servers cannot hide the grant by taking turns at being locked")
    func restartedServers() throws {
        var scene = try Scene(on: Machine.three())
        try scene.grant(to: 0, until: 1)
        try scene.command(of: 2, until: 1, scene.showing(2))
        /// The server without the grant proves that, takes the grant, and the other one then proves the same.
        func proof(in scene: inout Scene, movingFrom giver: Int, to receiver: Int) throws -> GrantSituation {
            scene.fleet.restart(receiver)
            let early = scene.fleet.status(ofMachine: receiver)
            scene.fleet.unlock(receiver)
            try scene.handOver(from: giver, to: receiver)
            scene.fleet.restart(giver)
            var situation = try scene.showing(2)
            situation.machines = [early, scene.fleet.status(ofMachine: giver), scene.fleet.status(ofMachine: 2)]
            return situation
        }
        let first = try proof(in: &scene, movingFrom: 0, to: 1)
        try scene.command(of: 0, until: 1, first) { scene in
            try (0..<5).map { try proof(in: &scene, movingFrom: 1 - $0 % 2, to: $0 % 2) }
        }
        scene.deliver(to: 2)
        #expect(scene.fleet.holders == 1)
    }

    @Test("a server that joins during the question cannot pass the grant back to a machine without a proof")
    func relayed() throws {
        var scene = try Scene(on: Machine.three())
        try scene.grant(to: 0, until: 1)
        try scene.command(of: 2, until: 1, scene.showing(2))
        scene.fleet.restart(1)
        var first = try scene.showing(2)
        first.machines = [1, 2].map(scene.fleet.status(ofMachine:))
        try scene.command(of: 0, until: 1, first) { scene in
            scene.fleet.unlock(1)
            try scene.handOver(from: 0, to: 1)
            scene.fleet.restart(0)
            scene.fleet.forget(0)
            // Here the member answers. Then the forgotten machine joins again.
            scene.fleet.unlock(0)
            try scene.handOver(from: 1, to: 0)
            var later = try scene.showing(2, 1)
            later.machines = [1, 2].map(scene.fleet.status(ofMachine:))
            return [later]
        }
        scene.deliver(to: 2)
        #expect(scene.fleet.holders == 1)
    }

    @Test("an old line of another member cannot bring a replaced grant back")
    func staleLine() throws {
        var scene = try Scene()
        try scene.command(of: 0, until: 2, scene.showing(1))
        var line = try scene.showing(0)
        line.failure = .failed("The gateway cannot be reached.")
        for member in 1...2 { try scene.command(of: member, until: 1, scene.showing(0)) }
        scene.deliver(to: 0)
        scene.fleet.tick()
        try scene.command(of: 1, until: 2, scene.showing(1))
        scene.deliver(to: 1)
        scene.fleet.tick()
        try scene.command(of: 0, until: 3, line)
        var none = try scene.showing()
        none.failure = .failed("The gateway cannot be reached.")
        try scene.command(of: 0, until: 3, none)
        try scene.command(of: 2, until: 3, scene.showing(0))
        for member in 1...2 { try scene.command(of: member, until: 3, scene.showing(1)) }
        scene.deliver(to: 0)
        scene.deliver(to: 1)
        #expect(scene.fleet.holders == 1)
    }

    @Test("an old line does not replace a member's record of a grant that has not ended")
    func staleLineDuringGrant() throws {
        var scene = try Scene()
        var line = try scene.showing(0)
        line.failure = .failed("The gateway cannot be reached.")
        for member in 1...2 { try scene.command(of: member, until: 1, scene.showing(0)) }
        scene.deliver(to: 0)
        scene.fleet.tick()
        let present = scene.fleet.runs[1].custody.ticket
        try scene.grant(to: 1, until: 3)
        try scene.command(of: 0, until: 3, line) { _ in [line] }
        #expect(scene.members.records[0]?.grant == present)
    }

    @Test("a gateway that shows another run does not make an old file count", arguments: [false, true])
    func staleFile(isOld: Bool) throws {
        var scene = try Scene()
        let (waiting, start) = (scene.fleet.runs[0].custody.ticket, scene.fleet.now)
        try scene.grant(to: 1, until: 1)
        for _ in 0..<2 { scene.fleet.tick() }
        var shown = try scene.showing(2, waiting: waiting)
        shown.waitingAttestedAt = isOld ? start : scene.fleet.now
        try scene.command(of: 0, until: 3, shown)
        #expect((scene.members.records[0]?.grant == waiting) == !isOld)
    }
}
