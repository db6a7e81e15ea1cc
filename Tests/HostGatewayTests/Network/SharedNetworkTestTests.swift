// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import NIOCore
import NIOEmbedded
import NIOPosix
import Synchronization
import TAPNetwork
import Testing

@testable import HostGateway

@Suite("the shared network test")
struct SharedNetworkTestTests {
    private let script = ScriptedProbes()
    private let registry = PrometheusRegistry()

    private func test(
        _ pool: NIOThreadPool,
        on eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any(),
        within patience: SharedNetworkTest.Patience = .init(whole: .hours(1))
    ) -> SharedNetworkTest {
        SharedNetworkTest(
            probes: script.probes, pool: pool, eventLoop: eventLoop, patience: patience,
            metrics: NetworkMetrics(registry: registry), logger: NetworkSamples.logger)
    }

    @Test("each part may take two seconds, and the whole test five")
    func patience() {
        let patience = SharedNetworkTest.Patience()
        #expect(patience.part == .seconds(2))
        #expect(patience.whole == .seconds(5))
    }

    @Test("each part reports its result, and a part without a target is skipped")
    func parts() async throws {
        try await withThreads(4) { pool in
            let test = test(pool)
            #expect(test.last == nil)
            script.letGo()
            let report = try await test.report().get()
            #expect(report.gateway == .found(try NetworkSamples.echo()))
            #expect(report.outside == .skipped)
            #expect(report.name == .found(try NetworkSamples.name(failure: .timedOut)))
            #expect(report.page == .found(try NetworkSamples.page()))
            #expect(report.duration > .zero)
            #expect(test.last == report)
        }
    }

    @Test("callers during a test share its report, and later ones get a new test")
    func shared() async throws {
        try await withThreads(4) { pool in
            let test = test(pool)
            let first = test.report()
            script.awaitEntrance()
            let others = (0..<3).map { _ in test.report() }
            #expect(test.last == nil)
            script.letGo()
            let report = try await first.get()
            for other in others { #expect(try await other.get() == report) }
            #expect(script.tests == 1)
            script.letGo()
            let second = try await test.report().get()
            #expect(script.tests == 2)
            #expect(test.last == second)
        }
    }

    @Test("a test is finished even if its caller has left")
    func abandoned() async throws {
        let eventLoop = NIOAsyncTestingEventLoop()
        try await withThreads(4) { pool in
            let test = test(pool, on: eventLoop)
            do { _ = test.report() }
            script.awaitEntrance()
            script.letGo()
            try await pool.shutdownGracefully()
            await eventLoop.run()
            #expect(test.last?.page == .found(try NetworkSamples.page()))
        }
        await eventLoop.shutdownGracefully()
    }

    @Test("unfinished parts are late when the test ends, and finished ones keep their results")
    func late() async throws {
        let eventLoop = NIOAsyncTestingEventLoop()
        // A single thread runs the parts in order, so the others are finished when the last one begins.
        try await withThreads(1) { pool in
            let test = test(pool, on: eventLoop, within: .init(whole: .seconds(5)))
            let reports = Mutex<[NetworkTestReport]>([])
            test.report().whenSuccess { report in reports.withLock { $0.append(report) } }
            script.awaitEntrance()
            await eventLoop.advanceTime(by: .nanoseconds(4_999_999_999))
            #expect(reports.withLock { $0.isEmpty })
            await eventLoop.advanceTime(by: .nanoseconds(1))
            let report = try #require(reports.withLock { $0.first })
            #expect(report.gateway == .found(try NetworkSamples.echo()))
            #expect(report.outside == .skipped)
            #expect(report.page == .late)
            #expect(report.page.isSuccess == false)
            #expect(report.page.cause == "this part did not finish before the test ended")
            script.letGo()
        }
        // A late result changes nothing.
        await eventLoop.run()
        await eventLoop.shutdownGracefully()
    }

    @Test("the metrics count the outcome of each part")
    func counted() async throws {
        try await withThreads(4) { pool in
            let test = test(pool)
            for _ in 0..<2 {
                script.letGo()
                _ = try await test.report().get()
            }
        }
        let counted = registry.exposition().split(separator: "\n").filter { $0.hasSuffix(" 2") }
        #expect(
            Set(counted) == [
                #"renclave_network_test_parts_total{outcome="success",part="gateway_ping"} 2"#,
                #"renclave_network_test_parts_total{outcome="skipped",part="external_ping"} 2"#,
                #"renclave_network_test_parts_total{outcome="failure",part="dns_test"} 2"#,
                #"renclave_network_test_parts_total{outcome="success",part="http_test"} 2"#,
            ])
    }

    @Test("callers who ask for the status at the same time share the answer")
    func standing() async throws {
        try await withThreads(1) { pool in
            let standing = SharedNetworkStanding(
                probes: script.probes, pool: pool, eventLoop: MultiThreadedEventLoopGroup.singleton.any())
            let first = standing.now()
            script.awaitEntrance()
            let second = standing.now()
            script.letGo()
            #expect(try await first.get() == NetworkSamples.standing)
            #expect(try await second.get() == NetworkSamples.standing)
            #expect(script.readings == 1)
            script.letGo()
            _ = try await standing.now().get()
            #expect(script.readings == 2)
        }
    }
}
