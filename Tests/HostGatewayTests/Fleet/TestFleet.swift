// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Logging
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import HostGateway

extension Trait where Self == TimeLimitTrait {
    /// For tests that may wait forever. All tests share a few threads, so one may have to wait for most of the others
    /// at each `await`. This limit is longer than all of them take together.
    static var endsIfItHangs: Self { .timeLimit(.minutes(60)) }
}

/// An instance with a model of its enclave, its peers, and its joining service.
struct TestFleet: Sendable {
    /// How long to wait for a condition. It is shorter than ``Trait/endsIfItHangs``, so that the failed condition is
    /// reported.
    static let hang = Duration.seconds(50 * 60)

    /// Gives the same answer for all names.
    struct Names: NameResolver {
        let found: [String]

        func addresses(of name: String) async -> [String] { found }
    }

    /// Longer than any test takes.
    static let endless = PeerClient.Patience(
        connecting: hang, information: hang, answer: hang)

    let enclave: ModelEnclave
    let registry = PrometheusRegistry()
    let status = JoinStatus()
    let lines = RecordedLines()
    let eventLoopGroup: any EventLoopGroup
    let waits = Waits()

    /// Runs the joining service of an instance while `body` runs.
    ///
    /// - Parameters:
    ///   - width: with 1, the peers are asked in their order.
    ///   - answers: one peer for each, in this order.
    static func with(
        _ answers: [@Sendable (StubPeer.Request) -> StubPeer.Response],
        enclave: ModelEnclave = ModelEnclave(),
        expectedKey: [UInt8]? = nil,
        width: Int = 1,
        patience: PeerClient.Patience = endless,
        _ body: @Sendable (TestFleet, [StubPeer]) async throws -> Void
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let fleet = TestFleet(enclave: enclave, eventLoopGroup: group)
        var peers: [StubPeer] = []
        for answer in answers { peers.append(try await StubPeer.start(on: group, answer: answer)) }
        let addresses = try peers.map { try $0.address }
        let service = fleet.service(addresses, expectedKey, width: width, patience: patience)
        let started = peers
        try await service.running { try await body(fleet, started) }
        for peer in peers { await peer.stop() }
        try await group.shutdownGracefully()
    }

    func service(
        _ peers: [PeerAddress],
        _ expectedKey: [UInt8]? = nil,
        names: [String] = [],
        width: Int = 1,
        patience: PeerClient.Patience = endless
    ) -> JoiningService {
        JoiningService(
            directory: PeerDirectory(peers: peers, resolver: Names(found: names)),
            expectedKey: expectedKey,
            enclave: enclave,
            eventLoopGroup: eventLoopGroup,
            manner: JoiningService.Manner(
                patience: patience, width: width, watchInterval: .seconds(1), connectInterval: .milliseconds(50),
                pause: { await waits.wait($0) }),
            status: status,
            metrics: JoinMetrics(registry: registry),
            logger: lines.logger()
        )
    }

    /// How often an attempt had this outcome.
    func attempts(_ outcome: JoinMetrics.Outcome) -> Int {
        let name = "renclave_join_attempts_total{outcome=\"\(outcome.rawValue)\"} "
        let line = registry.exposition().split(separator: "\n").first { $0.hasPrefix(name) }
        return line.flatMap { Int($0.dropFirst(name.count)) } ?? -1
    }

    /// Waits until a condition holds. The time limit is only reached if the test fails.
    func until(
        _ condition: Comment,
        sourceLocation: SourceLocation = #_sourceLocation,
        _ holds: () -> Bool
    ) async throws {
        let deadline = ContinuousClock.now + Self.hang
        while !holds() {
            try #require(ContinuousClock.now < deadline, condition, sourceLocation: sourceLocation)
            try await Task.sleep(for: .milliseconds(1))
        }
    }
}

extension JoiningService {
    /// Runs the service while `body` runs, and waits for its end.
    func running(_ body: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await self.run() }
            defer { group.cancelAll() }
            try await body()
        }
    }
}

/// Records the requested waits, and does not wait.
final class Waits: Sendable {
    private let asked = Mutex<[Duration]>([])

    var all: [Duration] { asked.withLock { $0 } }

    func wait(_ duration: Duration) async {
        asked.withLock { $0.append(duration) }
        try? await Task.sleep(for: .milliseconds(1))
    }
}

/// The logged lines, with their metadata.
final class RecordedLines: Sendable {
    private struct Handler: LogHandler {
        let lines: RecordedLines
        var metadata = Logger.Metadata()
        var logLevel = Logger.Level.trace

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) {
            let facts = (event.metadata ?? [:]).sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
            let line = "\(event.level) \(event.message) \(facts.joined(separator: " "))"
            lines.recorded.withLock { $0.append(line) }
        }
    }

    private let recorded = Mutex<[String]>([])

    /// All lines above level debug.
    var all: [String] { everything.filter { !$0.hasPrefix("debug ") } }
    var everything: [String] { recorded.withLock { $0 } }

    func logger() -> Logger {
        Logger(label: "test") { _ in Handler(lines: self) }
    }
}

/// Whether something has happened.
final class Flag: Sendable {
    private let state = Mutex(false)

    var isSet: Bool { state.withLock { $0 } }

    func set() { state.withLock { $0 = true } }
}

/// Counts how many there were at the same time.
final class Overlaps: Sendable {
    private let count = Mutex((now: 0, most: 0))

    var most: Int { count.withLock { $0.most } }

    func begin() {
        count.withLock { count in
            count.now += 1
            count.most = max(count.most, count.now)
        }
    }

    func end() {
        count.withLock { $0.now -= 1 }
    }
}

/// A signal that is given, and received once.
final class Signal: Sendable {
    private let count = Mutex(0)

    func give() {
        count.withLock { $0 += 1 }
    }

    /// Waits for the signal.
    func taken() async throws {
        while !take() { try await Task.sleep(for: .milliseconds(1)) }
    }

    private func take() -> Bool {
        count.withLock { count in
            guard count > 0 else { return false }
            count -= 1
            return true
        }
    }
}
