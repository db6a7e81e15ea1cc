// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Rules
import Testing
import TextFormats

@testable import EnclaveCore
@testable import GatewayAccess
@testable import Members

/// Three runs with the enclave's real `Custody`, and a host that keeps every handover. A server's disk is a stand-in.
struct GrantFleet {
    struct Run {
        var custody: Custody
        let identifier: [UInt8]
        var isLocked: Bool
        /// Advances only when a challenge lapses, so that a handover can cross a tick.
        var uptime = Uptime(milliseconds: 0)
    }

    /// An approval of a new grant lasts seven days, which is two of these.
    private static let tickLength: Int64 = 4 * 86_400_000
    /// More than the clock skew that a tool allows for.
    private static let twoMinutes: Int64 = 120_000

    let machines: [Machine]
    private(set) var runs: [Run] = []
    private(set) var now = time(ofTick: 0)
    private(set) var handovers: [(receiver: Int, message: Handover)] = []
    private var disks: [(grant: Grant?, writtenAt: Int64)?] = [nil, nil, nil]
    private var ticks = 0
    private var starts = 0

    /// - Parameter machines: three servers, or none. The first runs have the key.
    init(on machines: [Machine] = []) {
        self.machines = machines
        for _ in 0..<3 { runs.append(newRun(isLocked: false)) }
    }

    static func time(ofTick tick: Int) -> Int64 { 1_800_000_000_000 + Int64(tick) * tickLength }

    var holders: Int { runs.indices.count { runs[$0].custody.standing(clocks($0)) == .held } }

    func clocks(_ run: Int) -> Clocks { Clocks(wall: Moment(milliseconds: now), uptime: runs[run].uptime) }

    mutating func tick() {
        ticks += 1
        now = Self.time(ofTick: ticks)
    }

    // MARK: Restarts and the disk

    private mutating func newRun(isLocked: Bool) -> Run {
        starts += 1
        let name = [UInt8(starts / 256), UInt8(starts % 256)] + [UInt8](repeating: 0, count: 14)
        return Run(custody: Custody(ticket: name + name), identifier: name, isLocked: isLocked)
    }

    mutating func restart(_ run: Int) {
        let next = newRun(isLocked: !machines.isEmpty)
        runs[run] = next
    }

    mutating func forget(_ run: Int) { disks[run] = nil }

    mutating func unlock(_ run: Int) {
        runs[run].isLocked = false
        runs[run].custody.grant = disks[run]?.grant
        write(run)
    }

    mutating func write(_ run: Int) {
        now += 1
        disks[run] = (runs[run].custody.grant, now)
    }

    // MARK: The grant

    mutating func challenge(_ run: Int) throws {
        let now = clocks(run)
        try runs[run].custody.openChallenge(now)
    }

    mutating func lapse(_ run: Int) {
        runs[run].uptime = runs[run].uptime + TimeSpan(milliseconds: Self.twoMinutes)
        let now = clocks(run)
        runs[run].custody.closeLateChallenge(now)
    }

    mutating func give(from giver: Int, to receiver: Int) throws {
        let grant = try #require(runs[giver].custody.grant)
        let message = Handover(grant, floor: RulesFloor(), to: runs[receiver].custody.ticket, at: runs[giver].uptime)
        handovers.append((receiver, try Handover(text: message.text)))
        runs[giver].custody.giveGrant()
        write(giver)
    }

    /// Delivers the latest handover for this run.
    mutating func receive(_ run: Int) throws {
        let message = try #require(handovers.last { $0.receiver == run }).message
        let now = clocks(run)
        try runs[run].custody.take(message, now)
    }

    mutating func take(_ approved: ApprovedGrant, at run: Int) throws {
        now += Self.twoMinutes
        let clocks = clocks(run)
        try runs[run].custody.take(approved, budgets: [], clocks)
        now += Self.twoMinutes
    }

    /// Tries a message on a copy of the run.
    func accepts(at run: Int, _ deliver: (inout Custody, Clocks) throws -> Void) -> Bool {
        var custody = runs[run].custody
        return !runs[run].isLocked && (try? deliver(&custody, clocks(run))) != nil
    }

    // MARK: Statuses

    func status(ofRun run: Int) throws -> ProvenRun {
        let custody = runs[run].custody
        let status = RunStatus(
            run: runs[run].identifier, time: now, ticket: custody.ticket, custody: custody.standing(clocks(run)),
            grant: custody.grant?.terms)
        return try ProvenRun(SignedText(status.text, signature: [], member: nil), by: nil)
    }

    func status(ofMachine run: Int) -> ProvenMachine {
        var status = MachineStatus(time: now)
        if !runs[run].isLocked { status.run = runs[run].identifier }
        if let disk = disks[run] {
            status.stored = MachineStatus.Stored(quorumKey: [], manifestHash: [], manifestNonce: 0)
            status.stored?.freshUntil = disk.writtenAt + 3_600_000
            if disk.grant != nil { status.grant = runs[run].isLocked ? .stored : .held }
        }
        return ProvenMachine(machine: machines[run], status: status, peer: nil, hasBooted: true)
    }
}
