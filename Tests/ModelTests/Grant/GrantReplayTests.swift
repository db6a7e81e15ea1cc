// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import MachineCreation
import ModelKit
import Testing
import VectorKit

@Suite("the grant's model against the code")
struct GrantReplayTests {
    /// Every trace is different, but together they must reach these steps and decisions.
    private static let required: Set = [
        "tick", "restart", "challenge", "lapse", "give", "receive", "take", "renew", "waiting", "approvesNew",
        "approvesRenewal", "keeps", "asks", "provesAgain", "declinesReplaced", "declinesPending", "declinesMoving",
        "declinesWaiting", "declinesChanged",
    ]

    @Test("tool and enclave decide as the model does at every step", arguments: [false, true])
    func replay(onServers: Bool) throws {
        let machines = onServers ? try Machine.three() : []
        var seen: Set<String> = []
        for seed in 1...RunLength.of(short: 12, long: 120) {
            let model = Model(
                "grant",
                defines: [
                    "GRANTS": 15, "APPROVALS": 250, "TICKS": 5, "SERVERS": onServers ? 1 : 0, "DELAYS": seed % 2,
                    "PAUSES": 2, "UNPROVEN": 1,
                ])
            var replay = try GrantReplay(on: machines)
            for (number, step) in try model.trace(seed: seed, statements: 50_000).enumerated() {
                do {
                    try replay.follow(step)
                } catch {
                    Issue.record("seed \(seed), step \(number), \"\(step)\": \(error)")
                    return
                }
                seen.insert(step.words.first ?? step.name)
            }
        }
        let required = Self.required.union(onServers ? ["forget", "unlock", "write", "declinesStored"] : [])
        #expect(required.subtracting(seen).isEmpty)
    }
}

extension Machine {
    static func three() throws -> [Machine] {
        try ["first", "second", "third"].map { name in
            let certificate = try NewMachine(name: name).certificate
            return try #require(Machine(certificate: certificate))
        }
    }
}
