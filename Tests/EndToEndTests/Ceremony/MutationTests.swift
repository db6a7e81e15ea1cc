// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing
import VectorKit

extension TwoProcesses {
    @Suite("mutated ceremony requests")
    struct MutatedRequests {
        private static let count = RunLength.of(short: 50, long: 300)

        /// Sends mutations of a body. Each must either succeed, after which `succeeded` may reset the state, or get a
        /// listed refusal and change nothing.
        static func send(
            _ body: JSON,
            to target: String,
            _ gateway: RunningGateway,
            count: Int,
            seed: UInt64,
            succeeded: () throws -> Void = {}
        ) throws {
            var mutations = Mutations(of: body, seed: seed)
            var before = try gateway.get("/enclave/info").json()
            var refusals: Set<String> = []
            for number in 0..<count {
                let bytes = mutations.next()
                let call = HTTPCall(
                    "POST", target, headers: [("Content-Type", "application/json")], body: bytes)
                let answer = try gateway.answer(to: call)
                if answer.status == 200 {
                    try expectSuccess(answer)
                    try succeeded()
                    before = try gateway.get("/enclave/info").json()
                } else {
                    refusals.insert(try expectListedRefusal(answer))
                    let after = try gateway.get("/enclave/info").json()
                    #expect(after == before, "mutation \(number) of \(seed): \(String(decoding: bytes, as: UTF8.self))")
                }
            }
            // The refusals depend on random keys, but some mutations always get past the JSON reader.
            #expect(refusals.contains { $0 != "invalid_json" }, "the only refusals were \(refusals)")
        }

        @Test("mutated genesis requests succeed, or get a listed refusal and change nothing")
        func genesis() throws {
            try Workplace.with { workplace in
                var pair = try RestartablePair(workplace)
                let order = GenesisOrder(2, of: try Member.group(of: 3))
                for (seed, body) in [order.flat, order.envelope].enumerated() {
                    // Only the test itself ends this enclave, after a success.
                    try Self.send(
                        body, to: "/enclave/genesis-boot", pair.gateway, count: Self.count, seed: UInt64(seed)
                    ) {
                        #expect(pair.enclave.isRunning)
                        try pair.restart()
                    }
                }
                #expect(pair.enclave.isRunning && pair.gateway.process.isRunning)
                try Ceremony.begin(pair.gateway, 2, of: 3).provision()
            }
        }

        @Test(
            "mutated requests with shares succeed, or get a listed refusal and change nothing",
            arguments: [false, true])
        func shares(areSealed: Bool) throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave()
                let gateway = try workplace.startGateway()
                try gateway.waitUntilReady()
                let ceremony = try Ceremony.begin(gateway, 3, of: 3)
                let shares = try (0..<2).map { areSealed ? try ceremony.sealed($0) : try ceremony.plain($0) }
                try Self.send(
                    ceremony.body(shares), to: "/enclave/inject-shares", gateway, count: Self.count,
                    seed: areSealed ? 3 : 4)
                #expect(enclave.isRunning && gateway.process.isRunning)
                try ceremony.provision()
            }
        }

        @Test("mutated boot requests succeed, or get a listed refusal and change nothing")
        func boot() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave()
                let gateway = try workplace.startGateway()
                try gateway.waitUntilReady()
                let ceremony = try Ceremony.begin(gateway, 2, of: 3)
                let body = try ceremony.bootBody(approvedBy: [0, 1])
                try Self.send(body, to: "/enclave/boot-standard", gateway, count: 2 * Self.count, seed: 5)
                #expect(enclave.isRunning && gateway.process.isRunning)
                _ = try expectSuccess(gateway.post("/enclave/boot-standard", body.text))
                try ceremony.provision()
            }
        }
    }
}
