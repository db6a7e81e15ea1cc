// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import Protocol
import ServiceLifecycle
import Settings

/// The gateway's connections to the enclave: one link for each event loop, which reconnects as long as the gateway
/// runs.
///
/// The enclave may start later, crash, hang or be replaced. Without a connection, calls fail at once. No call is ever
/// sent twice, because it could change the enclave.
final class EnclaveClient: Service {
    /// Milliseconds between two attempts to connect. The interval grows by a twentieth each time. So after a slow
    /// start, the enclave waits for the gateway for at most a twentieth of its starting time.
    private static let retryIntervals = 2.0...200.0
    /// Both processes usually start together, so a socket without a listener is worth a warning only after this time.
    private static let startingTime = Duration.seconds(1)

    private let address: EnclaveAddress
    private let expectedUser: UInt32
    private let links: [EnclaveLink]
    private let metrics: EnclaveMetrics
    private let logger: Logger

    /// - Parameters:
    ///   - expectedUser: the uid that the enclave must run as, if it listens on a Unix socket.
    init(
        address: EnclaveAddress,
        expectedUser: UInt32,
        eventLoops: [any EventLoop],
        metrics: EnclaveMetrics,
        logger: Logger
    ) {
        self.address = address
        self.expectedUser = expectedUser
        links = eventLoops.map { EnclaveLink(eventLoop: $0, metrics: metrics, logger: logger) }
        self.metrics = metrics
        self.logger = logger
    }

    // MARK: Calls

    /// A call without an answer yet.
    enum Ongoing: Sendable {
        /// Over the link of the caller's own event loop.
        case near(EnclaveLink, UInt64)
        /// Over the link of another event loop, on which the identifier is known.
        case far(EnclaveLink, NIOLoopBoundBox<UInt64?>)

        /// Abandons the call, because no one waits for its answer. Must run on the event loop where the call was
        /// started.
        func abandon() {
            switch self {
            case .near(let link, let identifier):
                link.abandon(identifier)
            case .far(let link, let identifier):
                link.eventLoop.execute {
                    if let identifier = identifier.value { link.abandon(identifier) }
                }
            }
        }
    }

    /// Calls the enclave over the link of an event loop, or over another one if that is down.
    ///
    /// - Parameters:
    ///   - eventLoop: the caller's event loop, on which the completion is called.
    ///   - completion: called once; its failure is an ``EnclaveCallError`` or the enclave's own `EnclaveError`.
    func start(
        _ call: EnclaveCall,
        on eventLoop: any EventLoop,
        requestIdentifier: String,
        completion: @escaping PendingCalls.Completion
    ) -> Ongoing {
        let own = link(on: eventLoop)
        if let own, own.isUp || !links.contains(where: \.isUp) {
            return .near(own, own.start(call, requestIdentifier: requestIdentifier, completion: completion))
        }
        let other = links.first(where: \.isUp) ?? links[0]
        let identifier = NIOLoopBoundBox<UInt64?>.makeEmptyBox(valueType: UInt64.self, eventLoop: other.eventLoop)
        let bound = NIOLoopBound(completion, eventLoop: eventLoop)
        other.eventLoop.execute {
            identifier.value = other.start(call, requestIdentifier: requestIdentifier) { outcome in
                eventLoop.execute { bound.value(outcome) }
            }
        }
        return .far(other, identifier)
    }

    func link(on eventLoop: any EventLoop) -> EnclaveLink? { links.first { $0.eventLoop === eventLoop } }

    /// Whether calls are possible now. Can be read from any thread.
    var isUp: Bool { links.contains(where: \.isUp) }

    /// Calls the enclave on behalf of the gateway itself, and waits for the result. Cancelling the task ends the wait.
    ///
    /// - Throws: ``EnclaveCallError``, the enclave's own `EnclaveError`, or `CancellationError`.
    func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>,
        _ request: Request,
        timeout: TimeAmount,
        requestIdentifier: String
    ) async throws -> Value {
        guard let eventLoop = links.first(where: \.isUp)?.eventLoop else { throw EnclaveCallError.unavailable }
        let answer = Awaited<EnclaveAnswer>()
        let ongoing = NIOLoopBoundBox<Ongoing?>.makeEmptyBox(valueType: Ongoing.self, eventLoop: eventLoop)
        eventLoop.execute {
            // This call has no client, so its answer closure is never used.
            let call = EnclaveCall(Payload(operation, request: request), timeout: timeout) { _ in
                throw EnclaveCallError.wrongAnswer
            }
            ongoing.value = self.start(call, on: eventLoop, requestIdentifier: requestIdentifier) { outcome in
                answer.settle(outcome)
            }
        }
        do {
            return try await answer.value().result(of: operation)
        } catch {
            // This has no effect on an answered call. A cancelled one is abandoned after it was started, because the
            // event loop keeps the order.
            eventLoop.execute { ongoing.value?.abandon() }
            throw error
        }
    }

    // MARK: Service

    /// Keeps the links up until the service group shuts down.
    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for link in self.links {
                    group.addTask { await self.keepUp(link, reports: link === self.links.first) }
                }
            }
        }
    }

    private func keepUp(_ link: EnclaveLink, reports: Bool) async {
        var lastFailure: EnclaveConnectError?
        var hasBeenUp = false
        var interval = Self.retryIntervals.lowerBound
        let began = ContinuousClock.now
        while !Task.isCancelled {
            do throws(EnclaveConnectError) {
                let channel = try await link.connect(to: address, as: expectedUser)
                lastFailure = nil
                if reports { isUp(again: hasBeenUp) }
                hasBeenUp = true
                interval = Self.retryIntervals.lowerBound
                await channel.closed()
                if reports, !Task.isCancelled { isDown() }
            } catch {
                let mayBeStarting = error == .noEnclave && .now < began + Self.startingTime
                if reports, !mayBeStarting, error != lastFailure {
                    logger.warning(
                        "cannot connect to the enclave", metadata: ["socket": "\(address)", "cause": "\(error)"])
                    lastFailure = error
                }
            }
            try? await Task.sleep(for: .milliseconds(interval))
            interval = min(interval * 1.05, Self.retryIntervals.upperBound)
        }
    }

    private func isUp(again: Bool) {
        metrics.isConnected(true)
        if again { metrics.reconnected() }
        logger.info("connected to the enclave", metadata: ["socket": "\(address)"])
    }

    private func isDown() {
        metrics.isConnected(false)
        logger.warning("the connection to the enclave was lost", metadata: ["socket": "\(address)"])
    }
}

extension ContinuousClock.Instant {
    /// Nanoseconds from here to a later instant.
    func nanoseconds(until later: ContinuousClock.Instant) -> Int64 {
        let (seconds, attoseconds) = (later - self).components
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }
}
