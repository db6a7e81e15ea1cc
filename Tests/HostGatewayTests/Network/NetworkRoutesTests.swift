// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import HTTPTypes
import NIOCore
import NIOPosix
import TAPNetwork
import Testing

@testable import Contract
@testable import HostGateway

@Suite("routes about the network")
struct NetworkRoutesTests {
    private let script = ScriptedProbes()
    private let eventLoop = MultiThreadedEventLoopGroup.singleton.any()

    private func table(_ pool: NIOThreadPool) throws -> RouteTable {
        let test = SharedNetworkTest(
            probes: script.probes, pool: pool, eventLoop: eventLoop,
            metrics: NetworkMetrics(registry: PrometheusRegistry()), logger: NetworkSamples.logger)
        let routes = NetworkRoutes(
            targets: try NetworkSamples.targets(), test: test,
            standing: SharedNetworkStanding(probes: script.probes, pool: pool, eventLoop: eventLoop))
        return RouteTable(routes.routes)
    }

    private func body(
        _ table: RouteTable,
        _ method: HTTPRequest.Method,
        _ path: String,
        _ body: String = ""
    ) async throws -> String {
        guard case .route(let index) = table.match(method, path) else { return "" }
        let route = table.routes[index]
        #expect(!route.isAdmitted)
        let call = Received(query: "", body: Array(body.utf8), requestIdentifier: "r")
        switch try route.begin(call) {
        case .answer(let answer): return String(buffer: answer.body)
        case .wait(let work): return String(buffer: try await work(eventLoop).get().body)
        case .call, .outcome: return "the enclave was asked"
        }
    }

    @Test(
        "before the first test there is no result, and asking for it starts no test",
        arguments: [HTTPRequest.Method.get, .head])
    func untested(method: HTTPRequest.Method) async throws {
        try await withThreads(5) { pool in
            let table = try table(pool)
            #expect(try await body(table, method, "/network/test") == #"{"tested":false}"#)
            script.letGo()
            let status = try await body(table, method, "/network/status")
            #expect(status.contains(#""connectivity":{"loopback":true,"gateway":null,"external":null,"dns":null}"#))
            #expect(script.tests == 0)
        }
    }

    @Test("the result of a test is returned to its caller, and remembered", arguments: ["", "{}"])
    func tested(body sent: String) async throws {
        try await withThreads(5) { pool in
            let table = try table(pool)
            script.letGo()
            let report = try await body(table, .post, "/network/test", sent)
            #expect(report.hasPrefix(#"{"success":true,"gateway_ping":{"success":true,"#))
            let last = try await body(table, .get, "/network/test")
            #expect(last.hasPrefix(report.dropLast()))
            #expect(last.contains(#","tested":true,"last_test_at":""#))
            script.letGo()
            let status = try await body(table, .get, "/network/status")
            #expect(status.contains(#""gateway":true,"external":null,"dns":false}"#))
            #expect(status.contains(#""last_test_at":""#))
            #expect(script.tests == 1)
        }
    }

    @Test(
        "a request cannot choose the targets of the test",
        arguments: [#"{"target":"10.0.0.1"}"#, #"{"url":"http://169.254.169.254/"}"#, #"{"hostname":null}"#])
    func foreignTargets(sent: String) async throws {
        try await withThreads(5) { pool in
            let table = try table(pool)
            let error = await #expect(throws: RequestError.self) {
                try await self.body(table, .post, "/network/test", sent)
            }
            #expect(error?.reason == .unknownField)
            #expect(script.tests == 0)
        }
    }

    @Test("a wrong method gets the allowed ones")
    func methods() async throws {
        try await withThreads(1) { pool in
            let table = try table(pool)
            for (path, allow) in [("/network/test", "GET, HEAD, POST"), ("/network/status", "GET, HEAD")] {
                guard case .otherMethods(let routes) = table.match(.delete, path) else {
                    Issue.record("\(path) accepts DELETE")
                    continue
                }
                #expect(RouteTable.allow(routes) == allow)
            }
        }
    }
}
