// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import ProcessKit
import Protocol
import Synchronization
import Testing

extension TwoProcesses {
    @Suite("queue and shutdown of the gateway")
    struct GatewayLoad {
        /// Holds phrases of three bytes until `open()` is called, and answers everything else.
        private final class Gate: Sendable {
            private let held = Mutex<[ScriptedEnclave.Call]>([])

            var count: Int { held.withLock { $0.count } }

            func take(_ call: ScriptedEnclave.Call) throws {
                if call.asksForInfo { return try call.reply(Payload(.info, result: ScriptedEnclave.usualInfo)) }
                if call.secrets.count == 3 { return held.withLock { $0.append(call) } }
                try answer(call)
            }

            func open() throws {
                let calls = held.withLock { held in
                    defer { held = [] }
                    return held
                }
                for call in calls { try answer(call) }
            }

            private func answer(_ call: ScriptedEnclave.Call) throws {
                let verdict = SeedVerdict(
                    wordCount: UInt32(call.secrets.count), language: nil, flaw: .badWordCount)
                try call.reply(Payload(.validateSeed, result: verdict))
            }
        }

        private static let heldCall = HTTPCall.post("/validate-seed", #"{"seed_phrase":"aaa"}"#)
        private static let freeCall = HTTPCall.post("/validate-seed", #"{"seed_phrase":"bbbb"}"#)

        private static func with(
            _ settings: [String: String] = [:],
            _ body: (RunningGateway, Gate) throws -> Void
        ) throws {
            try Workplace.with { workplace in
                let gate = Gate()
                let enclave = try ScriptedEnclave(path: workplace.socket) { try gate.take($0) }
                defer { enclave.stop() }
                let gateway = try workplace.startGateway(settings)
                try gateway.waitUntilReady()
                try body(gateway, gate)
            }
        }

        @Test("when the queue is full, the next caller gets a 503 with Retry-After")
        func busy() throws {
            try Self.with(["MAX_IN_FLIGHT": "1", "QUEUE_LENGTH": "0"]) { gateway, gate in
                let first = try gateway.connect()
                try first.send(Self.heldCall)
                try wait(until: "the first request is at the enclave") { gate.count == 1 }
                let answer = try gateway.answer(to: Self.freeCall)
                try expectRefusal(answer, 503, "busy")
                #expect(Int(answer[header: "retry-after"] ?? "") ?? 0 > 0)
                // Health checks do not queue, and neither do requests that never reach the enclave.
                try expectSuccess(gateway.get("/health"))
                try expectSuccess(gateway.get("/readyz"))
                try expectRefusal(gateway.get("/nope"), 404, "not_found")
                try gate.open()
                #expect(try expectSuccess(first.answer())["word_count"] == 3)
                try expectSuccess(gateway.answer(to: Self.freeCall))
            }
        }

        @Test("a caller who disconnects frees a place for the next one")
        func placeGivenBack() throws {
            try Self.with(["MAX_IN_FLIGHT": "1", "QUEUE_LENGTH": "0"]) { gateway, gate in
                let first = try gateway.connect()
                try first.send(Self.heldCall)
                try wait(until: "the first request is at the enclave") { gate.count == 1 }
                try expectRefusal(gateway.answer(to: Self.freeCall), 503, "busy")
                first.reset()
                try wait(until: "the place is free") { try gateway.answer(to: Self.freeCall).status == 200 }
            }
        }

        @Test("with one place in the queue, one of two callers waits and the other one gets a 503 at once")
        func queued() throws {
            try Self.with(["MAX_IN_FLIGHT": "1", "QUEUE_LENGTH": "1"]) { gateway, gate in
                let first = try gateway.connect()
                try first.send(Self.heldCall)
                try wait(until: "the first request is at the enclave") { gate.count == 1 }
                let statuses = Mutex<[Int]>([])
                let callers = Threads.start(2) { _ in
                    let answer = try gateway.answer(to: Self.freeCall)
                    if answer.status == 200 {
                        #expect(try expectSuccess(answer)["word_count"] == 4)
                    } else {
                        try expectRefusal(answer, 503, "busy")
                    }
                    statuses.withLock { $0.append(answer.status) }
                }
                try wait(until: "one caller gets a 503") { statuses.withLock { $0 == [503] } }
                try gate.open()
                #expect(try expectSuccess(first.answer())["word_count"] == 3)
                try callers.join()
                #expect(statuses.withLock { $0 } == [503, 200])
            }
        }

        @Test(
            "on SIGTERM and SIGINT, the gateway answers open requests, closes idle connections and exits with 0",
            arguments: [SIGTERM, SIGINT]
        )
        func stopped(signal: Int32) throws {
            try Self.with { gateway, gate in
                let idle = try (0..<5).map { _ in
                    let connection = try gateway.connect()
                    try expectSuccess(connection.answer(to: .get("/livez")))
                    return connection
                }
                let silent = try gateway.connect()
                let busy = try (0..<3).map { _ in
                    let connection = try gateway.connect()
                    try connection.send(Self.heldCall)
                    return connection
                }
                try wait(until: "three requests are at the enclave") { gate.count == 3 }
                gateway.process.signal(signal)
                for connection in idle + [silent] { #expect(try connection.receiveUntilClosed().isEmpty) }
                #expect(gateway.process.isRunning)
                try gate.open()
                for connection in busy {
                    #expect(try expectSuccess(connection.answer())["word_count"] == 3)
                    connection.close()
                }
                #expect(try gateway.process.waitForEnd() == .exited(0))
            }
        }

        @Test("after SIGTERM, the gateway is not ready for DRAIN_MS, but still serves requests")
        func drains() throws {
            try Self.with(["DRAIN_MS": "60000"]) { gateway, _ in
                let kept = try gateway.connect()
                try expectSuccess(kept.answer(to: .get("/livez")))
                gateway.process.signal(SIGTERM)
                try wait(until: "it reports that it is not ready") { try gateway.get("/readyz").status == 503 }
                let standing = try gateway.get("/readyz").json()
                #expect(standing["reason"] == "gateway: the gateway is shutting down")
                // Answered, but the connection is closed afterwards.
                let answer = try kept.answer(to: .get("/livez"))
                #expect(answer.status == 200)
                #expect(answer[header: "connection"] == "close")
                #expect(gateway.process.isRunning)
            }
        }

        @Test("after DRAIN_MS, the gateway exits with 0")
        func drained() throws {
            try Self.with(["DRAIN_MS": "1"]) { gateway, _ in
                gateway.process.signal(SIGTERM)
                let end = try gateway.process.waitForEnd()
                #expect(end == .exited(0))
            }
        }
    }
}
