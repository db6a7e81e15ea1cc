// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Glibc
import Logging
import NIOCore
import NIOPosix
import Protocol
import Settings
import Synchronization
import Testing

@testable import HostGateway

@Suite("calls of a joining instance to its own enclave", .endsIfItHangs)
struct OwnEnclaveTests {
    @Test("a call returns the reply, or throws the refusal")
    func replies() async throws {
        try await LoopbackEnclave.with { own, enclave in
            let challenge = ExportChallenge(nonce: [1], expiresAt: 2)
            enclave.answer(with: Payload(.exportChallenge, result: challenge))
            let result = try await own.ask(.exportChallenge, NoFields(), requestIdentifier: "join-1")
            #expect(result == challenge)
            #expect(enclave.heads.map(\.requestIdentifier) == ["join-1"])
            #expect(enclave.heads.map(\.deadlineMilliseconds) == [600_000])
            enclave.answer(with: Payload(refusal: EnclaveError(.busy)))
            await #expect(throws: EnclaveError(.busy)) {
                try await own.ask(.exportChallenge, NoFields(), requestIdentifier: "join-2")
            }
        }
    }

    @Test("a result of another operation is a wrong answer")
    func otherResult() async throws {
        try await LoopbackEnclave.with { own, enclave in
            enclave.answer(with: Payload(.injectKey, result: InjectKeyResult(phase: .applicationReady)))
            await #expect(throws: EnclaveCallError.wrongAnswer) {
                try await own.ask(.info, NoFields(), requestIdentifier: "r")
            }
        }
    }

    @Test("a cancelled task gives up its call, and tells the enclave")
    func cancelled() async throws {
        try await LoopbackEnclave.with { own, enclave in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await #expect(throws: CancellationError.self) {
                        try await own.ask(.manifest, NoFields(), requestIdentifier: "r")
                    }
                }
                try await enclave.until("the call arrived") { enclave.heads.count == 1 }
                group.cancelAll()
            }
            try await enclave.until("the enclave was told") { enclave.cancelled == enclave.heads.map(\.identifier) }
        }
    }

    @Test("a call that is cancelled before it starts is also given up")
    func cancelledBefore() async throws {
        try await LoopbackEnclave.with { own, _ in
            await withTaskGroup(of: Void.self) { group in
                group.cancelAll()
                group.addTask {
                    await #expect(throws: CancellationError.self) {
                        try await own.ask(.manifest, NoFields(), requestIdentifier: "r")
                    }
                }
            }
        }
    }

    @Test("once 8 MiB wait for an enclave that does not read, calls are refused as busy")
    func unread() async throws {
        try await LoopbackEnclave.with { own, enclave in
            try await enclave.stopReading()
            let rules = RulesText(json: [UInt8](repeating: 0x20, count: 60_000), context: nil)
            await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<400 { group.addTask { _ = try await own.ask(.loadRules, rules, requestIdentifier: "r") } }
                let first = await group.nextResult()
                #expect(throws: EnclaveCallError.busy) { try first?.get() }
                group.cancelAll()
            }
        }
    }

    @Test("calls fail when the connection breaks, and until there is a new one")
    func unavailable() async throws {
        try await LoopbackEnclave.with { own, enclave in
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    await #expect(throws: EnclaveCallError.unavailable) {
                        try await own.ask(.manifest, NoFields(), requestIdentifier: "r")
                    }
                }
                try await enclave.until("the call arrived") { enclave.heads.count == 1 }
                try await enclave.stop()
            }
            try await enclave.until("the connection is gone") { !own.isConnected }
            await #expect(throws: EnclaveCallError.unavailable) {
                try await own.ask(.info, NoFields(), requestIdentifier: "r")
            }
        }
    }
}

/// An enclave on a Unix socket that does the handshake, and answers every request as the test defines, or none.
private final class LoopbackEnclave: Sendable {
    private struct State {
        var answer: Payload?
        var heads: [RequestHead] = []
        var cancelled: [UInt64] = []
        var connections: [any Channel] = []
        var listener: (any Channel)?
        var isStopped = false
    }

    private let state = Mutex(State())

    var heads: [RequestHead] { state.withLock { $0.heads } }
    var cancelled: [UInt64] { state.withLock { $0.cancelled } }

    func answer(with payload: Payload) {
        state.withLock { $0.answer = payload }
    }

    /// Waits until a condition holds. The time limit is only reached if the test fails.
    func until(_ condition: Comment, _ holds: () -> Bool) async throws {
        let deadline = ContinuousClock.now + TestFleet.hang
        while !holds() {
            try #require(ContinuousClock.now < deadline, condition)
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    /// Runs the body with an enclave and a client that is connected to it.
    static func with(_ body: (OwnEnclave, LoopbackEnclave) async throws -> Void) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 2)
        let path = "/tmp/renclave-own-\(getpid())-\(UInt64.random(in: 0...UInt64.max)).sock"
        let enclave = LoopbackEnclave()
        try await enclave.listen(path, on: group)
        let client = EnclaveClient(
            address: .unix(path: path), expectedUser: geteuid(), eventLoops: Array(group.makeIterator()),
            metrics: EnclaveMetrics(registry: PrometheusRegistry()),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let own = OwnEnclave(client: client, timeout: .milliseconds(600_000))
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { await client.run() }
            defer { tasks.cancelAll() }
            try await enclave.until("the client is connected") { own.isConnected }
            try await body(own, enclave)
        }
        try? await enclave.stop()
        unsafe _ = unlink(path)
        try await group.shutdownGracefully()
    }

    func stopReading() async throws {
        try await until("both links are there") { state.withLock { $0.connections.count >= 2 } }
        for channel in state.withLock({ $0.connections }) { try await channel.setOption(.autoRead, value: false).get() }
    }

    func stop() async throws {
        let channels = state.withLock { state in
            defer { (state.connections, state.listener, state.isStopped) = ([], nil, true) }
            return state.connections + [state.listener].compactMap { $0 }
        }
        for channel in channels { try? await channel.close() }
    }

    private func listen(_ path: String, on group: MultiThreadedEventLoopGroup) async throws {
        let listener = try await ServerBootstrap(group: group)
            .childChannelInitializer { channel in
                // A connection may still arrive while the enclave stops.
                let isLate = self.state.withLock { state in
                    state.connections.append(channel)
                    return state.isStopped
                }
                guard !isLate else { return channel.eventLoop.makeFailedFuture(ChannelError.ioOnClosedChannel) }
                return channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Handler(enclave: self))
                }
            }
            .bind(unixDomainSocketPath: path).get()
        state.withLock { $0.listener = listener }
    }

    private func answer(_ message: Message) -> Message? {
        state.withLock { state in
            switch message {
            case .hello:
                return .welcome(
                    Welcome(
                        version: Version.spoken.upperBound, spoken: Version.spoken, product: "test",
                        frameLimit: UInt32(Limits.frameBytes(bodyBytes: Limits.defaultBodyBytes))))
            case .request(let head, _):
                state.heads.append(head)
                return state.answer.map { .reply(identifier: head.identifier, $0) }
            case .cancel(let identifier):
                state.cancelled.append(identifier)
                return nil
            case .welcome, .reply:
                return nil
            }
        }
    }

    private final class Handler: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        typealias OutboundOut = ByteBuffer

        private let enclave: LoopbackEnclave
        private var splitter = FrameSplitter(limit: EnclaveHandler.frameLimit)

        init(enclave: LoopbackEnclave) {
            self.enclave = enclave
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            splitter.append(unwrapInboundIn(data))
            while let frame = try? splitter.next() {
                guard let answer = enclave.answer(frame.message), let bytes = try? answer.frame() else { continue }
                context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: bytes)), promise: nil)
            }
        }
    }
}
