// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import ProcessKit
import Synchronization
import Testing

extension TwoProcesses {
    @Suite("a gateway without a working enclave")
    struct EnclaveOutage {
        /// Seconds within which the gateway must notice that the enclave is back or gone.
        private static let allowance = 5

        private static func expectUnavailable(_ gateway: RunningGateway) throws {
            try expectRefusal(gateway.post("/generate-seed", "{}"), 503, "enclave_unavailable")
            try expectRefusal(gateway.get("/enclave/info"), 503, "enclave_unavailable")
            let health = try gateway.get("/health")
            #expect(health.status == 503)
            #expect(try health.json()["status"] == "unhealthy")
            #expect(try health.json()["enclave"] == "unreachable")
            #expect(try gateway.get("/readyz").status == 503)
            let info = try expectSuccess(gateway.get("/info"))
            #expect(info["enclave_id"] == "unavailable")
            #expect(info["healthy"] == false)
            try expectSuccess(gateway.get("/livez"))
            #expect(try gateway.get("/metrics").status == 200)
        }

        @Test("a gateway that starts first answers 503 at once, and is ready soon after the enclave starts")
        func startedLater() throws {
            try Workplace.with { workplace in
                // The client waits at most 30 seconds, so a gateway that waits for the enclave fails this test.
                let gateway = try workplace.startGateway(
                    ["ENCLAVE_TIMEOUT_MS": "600000", "REQUEST_TIMEOUT_MS": "600000"])
                try Self.expectUnavailable(gateway)
                _ = try workplace.startEnclave()
                try gateway.waitUntilReady(within: Self.allowance)
                try expectSuccess(gateway.post("/generate-seed", "{}"))
                #expect(gateway.process.isRunning)
            }
        }

        @Test("a gateway that finds no enclave says so in its log")
        func warning() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startGateway().process
                try wait(until: "the gateway warns", found: { gateway.log }) {
                    gateway.log.contains("no enclave is listening on this socket")
                }
            }
        }

        @Test("without an enclave, a wrong method is still a 405, but without a state")
        func wrongMethod() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startGateway()
                let body = try expectRefusal(gateway.get("/generate-seed"), 405, "method_not_allowed")
                #expect(body["state"] == nil)
            }
        }

        @Test("if the enclave is killed under load, callers get a 503 until the next enclave serves them")
        func killed() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startGateway()
                for round in 0..<2 {
                    let enclave = try workplace.startEnclave(log: "enclave-\(round).log")
                    try gateway.waitUntilReady(within: Self.allowance)
                    let isOver = Atomic(false)
                    let served = Atomic(0)
                    let unavailable = Atomic(0)
                    let clients = Threads.start(8) { index in
                        let connection = try gateway.connect()
                        while !isOver.load(ordering: .relaxed) {
                            let body = index < 2 ? #"{"passphrase":"costly"}"# : "{}"
                            let answer = try connection.answer(to: .post("/generate-seed", body))
                            if answer.status == 200 {
                                served.add(1, ordering: .relaxed)
                            } else {
                                try expectRefusal(answer, 503, "enclave_unavailable")
                                unavailable.add(1, ordering: .relaxed)
                            }
                        }
                    }
                    try wait(until: "requests are served") { served.load(ordering: .relaxed) > 100 }
                    enclave.signal(SIGKILL)
                    #expect(try enclave.waitForEnd() == .killed(signal: SIGKILL))
                    try wait(until: "requests are refused") { unavailable.load(ordering: .relaxed) > 8 }
                    isOver.store(true, ordering: .relaxed)
                    try clients.join()
                    try Self.expectUnavailable(gateway)
                }
                _ = try workplace.startEnclave()
                try gateway.waitUntilReady(within: Self.allowance)
                try expectSuccess(gateway.post("/generate-seed", "{}"))
                #expect(gateway.process.isRunning)
            }
        }

        @Test("while the enclave hangs, the gateway is unhealthy and calls get a 504")
        func hung() throws {
            try Workplace.with { workplace in
                let enclave = try workplace.startEnclave()
                let gateway = try workplace.startGateway(["ENCLAVE_TIMEOUT_MS": "500"])
                try gateway.waitUntilReady()
                enclave.signal(SIGSTOP)
                try wait(until: "/health answers 503", within: Self.allowance) {
                    try gateway.get("/health").status == 503
                }
                try expectRefusal(gateway.post("/generate-seed", "{}"), 504, "enclave_timeout")
                try expectRefusal(gateway.post("/generate-seed", #"{"passphrase":"p"}"#), 504, "enclave_timeout")
                try expectRefusal(gateway.post("/validate-seed", #"{"seed_phrase":"a"}"#), 504, "enclave_timeout")
                try expectRefusal(gateway.get("/enclave/info"), 504, "enclave_timeout")
                #expect(try gateway.get("/readyz").status == 503)
                try expectSuccess(gateway.get("/livez"))
                enclave.signal(SIGCONT)
                try gateway.waitUntilReady(within: Self.allowance)
                try expectSuccess(gateway.post("/generate-seed", "{}"))
                try expectSuccess(gateway.get("/enclave/info"))
            }
        }

        @Test("a new enclave on the same path replaces the old one")
        func replaced() throws {
            try Workplace.with { workplace in
                let first = try workplace.startEnclave(log: "first.log")
                let gateway = try workplace.startGateway()
                try gateway.waitUntilReady()
                let before = try gateway.get("/enclave/info").json()
                first.signal(SIGTERM)
                #expect(try first.waitForEnd() == .exited(0))
                _ = try workplace.startEnclave(log: "second.log")
                try wait(until: "another enclave answers", within: Self.allowance) {
                    let answer = try gateway.get("/enclave/info")
                    return try answer.status == 200 && answer.json()["enclave_id"] != before["enclave_id"]
                }
                #expect(try gateway.get("/enclave/info").json()["application_hash"] == before["application_hash"])
                try wait(until: "the log mentions it", found: { gateway.process.log }) {
                    gateway.process.log.contains("the connection to the enclave was lost")
                }
            }
        }

        @Test("an enclave with another uid than expected is not used, and the log says why")
        func foreignEnclave() throws {
            try Workplace.with { workplace in
                _ = try workplace.startEnclave()
                let gateway = try workplace.startGateway(["ENCLAVE_UID": "12345"])
                let reason =
                    "the process listening on this socket runs as uid \(geteuid()) instead of 12345: check ENCLAVE_UID"
                try wait(until: "the log says why", found: { gateway.process.log }) {
                    gateway.process.log.contains(reason)
                }
                try Self.expectUnavailable(gateway)
            }
        }
    }
}
