// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
import Logging
import NIOCore
import Protocol
import ServiceLifecycle

/// Lets an instance join its fleet automatically: while its enclave has no key, this service carries the messages with
/// which a ready peer's enclave gives it the quorum key.
///
/// A single loop, so there is only one join at a time. It continues until the gateway stops, whatever peers answer.
final class JoiningService: Service {
    /// Time limits and intervals, which tests change.
    struct Manner: Sendable {
        var patience = PeerClient.Patience()
        /// How many peers are asked for their information at a time.
        var width = 8
        /// How often to check whether an enclave that needs no key has restarted.
        var watchInterval = Duration.milliseconds(250)
        /// How often to check whether an unreachable enclave can be reached.
        var connectInterval = Duration.milliseconds(50)
        /// Waits; returns early if the task is cancelled.
        var pause: @Sendable (Duration) async -> Void = { try? await Task.sleep(for: $0) }
    }

    /// What the enclave needs.
    private enum Need {
        case nothing
        /// The enclave does not answer yet.
        case connection
        case key(EnclaveInfo)
    }

    /// The state that the loop keeps between turns.
    private struct Memory {
        var backoff = JoinBackoff()
        /// The outcome of the last round, so that an unchanged one is not logged again.
        var lastOutcome: JoinRound.Outcome?
        var hasRefused = false
    }

    private let directory: PeerDirectory
    private let expectedKey: [UInt8]?
    private let enclave: any EnclaveAccess
    private let eventLoopGroup: any EventLoopGroup
    private let manner: Manner
    private let status: JoinStatus
    private let metrics: JoinMetrics
    private let logger: Logger
    private let identifiers = RequestIdentifier()

    /// - Parameters:
    ///   - expectedKey: `EXPECTED_QUORUM_KEY`.
    ///   - eventLoopGroup: for the connections to peers.
    init(
        directory: PeerDirectory,
        expectedKey: [UInt8]?,
        enclave: any EnclaveAccess,
        eventLoopGroup: any EventLoopGroup,
        manner: Manner = Manner(),
        status: JoinStatus,
        metrics: JoinMetrics,
        logger: Logger
    ) {
        self.directory = directory
        self.expectedKey = expectedKey
        self.enclave = enclave
        self.eventLoopGroup = eventLoopGroup
        self.manner = manner
        self.status = status
        self.metrics = metrics
        self.logger = logger
    }

    /// Watches the enclave, and joins whenever it has no key, until the service group shuts down.
    func run() async {
        await cancelWhenGracefulShutdown {
            var memory = Memory()
            while !Task.isCancelled { await self.turn(&memory) }
        }
    }

    private func turn(_ memory: inout Memory) async {
        switch await need(&memory) {
        case .nothing:
            memory.backoff.reset()
            memory.lastOutcome = nil
            await manner.pause(manner.watchInterval)
        case .connection:
            await manner.pause(manner.connectInterval)
        case .key(let info):
            let outcome = await round(info, &memory)
            guard !Task.isCancelled else { return }
            if case .joined = outcome { return memory.backoff.reset() }
            var generator = SystemRandomNumberGenerator()
            await manner.pause(memory.backoff.next(using: &generator))
        }
    }

    // MARK: The enclave

    private func need(_ memory: inout Memory) async -> Need {
        let identifier = identifiers.identifier(proposed: nil)
        guard let info = await enclave.information(requestIdentifier: identifier) else {
            status.report = .init(state: .idle, reason: "the enclave is not responding")
            return .connection
        }
        guard info.phase == .waitingForBootInstruction || info.phase == .waitingForForwardedKey else {
            status.report = .init(state: .idle, reason: "the enclave is not waiting for a key from a peer")
            return .nothing
        }
        guard expectedKey != nil || info.mode == .development else {
            refuse(&memory)
            return .nothing
        }
        return .key(info)
    }

    /// Without the fingerprint, any peer could make a production instance ready under its own key.
    private func refuse(_ memory: inout Memory) {
        let reason = "EXPECTED_QUORUM_KEY is required when PEERS is set in production"
        status.report = .init(state: .refused, reason: reason)
        if !memory.hasRefused { logger.error("this instance cannot join the fleet", metadata: ["cause": "\(reason)"]) }
        memory.hasRefused = true
    }

    // MARK: The peers

    private func round(_ info: EnclaveInfo, _ memory: inout Memory) async -> JoinRound.Outcome {
        let begin = ContinuousClock.now
        let identifier = identifiers.identifier(proposed: nil)
        if memory.lastOutcome == nil {
            status.report = .init(state: .joining, reason: "requesting the quorum key from peers")
        }
        let http = PeerClient.http(on: eventLoopGroup, manner.patience)
        defer { http.closeIdleConnections() }
        let round = JoinRound(
            directory: directory, enclave: enclave, expectedKey: expectedKey, patience: manner.patience,
            width: manner.width, metrics: metrics, logger: logger, http: http, requestIdentifier: identifier)
        let outcome = await round.run(own: info.enclaveIdentifier)
        if !Task.isCancelled { conclude(outcome, after: begin, identifier, &memory) }
        return outcome
    }

    private func conclude(
        _ outcome: JoinRound.Outcome,
        after begin: ContinuousClock.Instant,
        _ identifier: String,
        _ memory: inout Memory
    ) {
        defer { memory.lastOutcome = outcome }
        var metadata: Logger.Metadata = ["request_id": "\(identifier)"]
        switch outcome {
        case .joined(let endpoint):
            metadata["peer"] = "\(endpoint)"
            metadata["duration_ms"] = "\(begin.nanoseconds(until: .now) / 1_000_000)"
            logger.info("joined the fleet", metadata: metadata)
        case .noReadyPeer(let passed):
            let causes = Self.words(passed.filter { $0.cause != .ownInstance })
            let reason = "no peer holds the quorum key"
            status.report = .init(state: .waiting, reason: causes.map { "\(reason): \($0)" } ?? reason)
            guard outcome != memory.lastOutcome else { return }
            metadata["causes"] = causes.map { "\($0)" }
            logger.info("no peer holds the quorum key; retrying", metadata: metadata)
        case .failed(let endpoint, let failure):
            status.report = .init(
                state: .waiting, reason: "\(endpoint), at \(failure.step.rawValue): \(failure.cause)")
            guard outcome != memory.lastOutcome else { return }
            metadata["peer"] = "\(endpoint)"
            metadata["step"] = "\(failure.step.rawValue)"
            metadata["cause"] = "\(failure.cause)"
            logger.warning("could not get the quorum key from any peer; retrying", metadata: metadata)
        }
    }

    /// The first few peers, and the number of others; `nil` for none.
    private static func words(_ passed: [JoinRound.Passed]) -> String? {
        guard !passed.isEmpty else { return nil }
        let shown = 4
        let more = passed.count > shown ? ["\(passed.count - shown) more"] : []
        return (passed.prefix(shown).map(\.description) + more).joined(separator: "; ")
    }
}
