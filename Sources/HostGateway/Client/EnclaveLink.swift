// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import Protocol
import Settings
import Synchronization

/// One connection to the enclave on one event loop, which is opened again after it is lost.
///
/// While calls are pending, the frames of one turn of the event loop share few writes. Answers can arrive in any order
/// and are matched by identifier. Everything happens on the event loop, so a call needs no lock and no change of
/// thread.
final class EnclaveLink: Sendable {
    private final class State {
        /// The channel, once the handshake is done.
        var channel: (any Channel)?
        /// nil for a Unix socket to an enclave on this machine.
        var vsock: VsockWriter?
        var frameLimit = 0
        var nextIdentifier: UInt64 = 1
        var calls = PendingCalls()
        let answers: AnswerBatch

        init(logger: Logger) {
            answers = AnswerBatch(logger: logger)
        }

        /// Whether so many bytes wait for an enclave that does not read that further frames are refused.
        var isFull: Bool {
            let unsent = channel.map { $0.isWritable ? 0 : $0.unsentBytes } ?? 0
            return unsent + (vsock?.waitingBytes ?? 0) + calls.outgoingBytes > 8 * 1024 * 1024
        }
    }

    /// How many frames are worth a write before the turn of the event loop ends.
    private static let shortestBatch = 16

    let eventLoop: any EventLoop
    private let state: NIOLoopBoundBox<State>
    private let metrics: EnclaveMetrics
    private let isConnected = Atomic(false)

    init(eventLoop: any EventLoop, metrics: EnclaveMetrics, logger: Logger) {
        self.metrics = metrics
        self.eventLoop = eventLoop
        state = .makeBoxSendingValue(State(logger: logger), eventLoop: eventLoop)
    }

    /// Whether calls are possible. Can be read from any thread.
    var isUp: Bool { isConnected.load(ordering: .acquiring) }

    // MARK: Calls, on the event loop

    /// The answers of this event loop to its clients.
    var answers: AnswerBatch { state.value.answers }

    /// Calls the enclave.
    ///
    /// - Parameter completion: called once on the event loop; immediately if the call is not possible.
    /// - Returns: the identifier by which the call can be abandoned.
    func start(
        _ call: EnclaveCall,
        requestIdentifier: String,
        completion: @escaping PendingCalls.Completion
    ) -> UInt64 {
        let state = state.value
        let identifier = state.nextIdentifier
        state.nextIdentifier += 1
        let pending = PendingCalls.Call(begin: .now(), timeout: call.timeout, completion: completion)
        do {
            guard state.channel != nil else { throw EnclaveCallError.unavailable }
            guard !state.isFull else { throw EnclaveCallError.busy }
            let head = RequestHead(
                identifier: identifier,
                deadlineMilliseconds: UInt32(clamping: call.timeout.nanoseconds / 1_000_000),
                requestIdentifier: requestIdentifier
            )
            let secretCount = call.secrets.reduce(0) { $0 + $1.count }
            let plain = try Message.request(head, call.request).encoded(secretCount: secretCount)
            let header = FrameHeader(plainCount: plain.count, secretCount: secretCount)
            guard header.length <= state.frameLimit else { throw EnclaveCallError.tooLarge }
            state.calls.add(identifier, pending)
            append(header, plain, call.secrets)
        } catch {
            complete(pending, .failure(error))
        }
        return identifier
    }

    private func complete(_ pending: PendingCalls.Call, _ outcome: EnclaveCall.Outcome) {
        metrics.callFinished(nanoseconds: (.now() - pending.begin).nanoseconds)
        pending.completion(outcome)
    }

    /// Abandons a call without completing it, and tells the enclave.
    func abandon(_ identifier: UInt64) {
        if state.value.calls.take(identifier) != nil { cancel(identifier) }
    }

    private func cancel(_ identifier: UInt64) {
        guard !state.value.isFull, let plain = try? Message.cancel(identifier: identifier).encoded() else {
            return
        }
        append(FrameHeader(plainCount: plain.count, secretCount: 0), plain, [])
    }

    private func append(_ header: FrameHeader, _ plain: [UInt8], _ secrets: [RedactedText]) {
        let state = state.value
        state.calls.append(header, plain, secrets)
        // An enclave without work gets it at once, and one with little work before it runs out.
        let (waiting, all) = (state.calls.outgoingFrames, state.calls.count)
        if all == 1 || waiting >= max(Self.shortestBatch, all - waiting) {
            flush()
        } else if waiting == 1 {
            eventLoop.execute { self.flush() }
        }
    }

    private func flush() {
        let state = state.value
        let bytes = state.calls.takeOutgoing()
        guard let channel = state.channel, bytes.readableBytes > 0 else { return }
        if let vsock = state.vsock { return vsock.write(bytes) }
        channel.pipeline.syncOperations.writeAndFlush(NIOAny(bytes), promise: nil)
    }

    // MARK: What the handler reports, on the event loop

    func didConnect(_ channel: any Channel, to address: EnclaveAddress, welcome: Welcome) {
        state.value.channel = channel
        state.value.vsock = address.isVsock ? VsockWriter(channel) : nil
        state.value.frameLimit = Int(welcome.frameLimit)
        isConnected.store(true, ordering: .releasing)
    }

    func didDisconnect() {
        isConnected.store(false, ordering: .releasing)
        state.value.channel = nil
        state.value.vsock = nil
        for pending in state.value.calls.takeAll() { complete(pending, .failure(EnclaveCallError.unavailable)) }
    }

    /// - Throws: ``FrameError/malformed`` for a refusal that cannot be read.
    func deliver(_ payload: Payload, _ secrets: ByteBuffer, to identifier: UInt64) throws(FrameError) {
        let refusal = try payload.refusal
        guard let pending = state.value.calls.take(identifier) else { return }
        complete(pending, refusal.map { .failure($0) } ?? .success(EnclaveAnswer(payload, secrets: secrets)))
    }

    /// Fails the calls whose deadline has passed.
    func expire() {
        for (identifier, pending) in state.value.calls.takeExpired(at: .now()) {
            cancel(identifier)
            complete(pending, .failure(EnclaveCallError.timedOut))
        }
    }

    // MARK: Connecting

    /// Connects and does the handshake.
    ///
    /// - Returns: the channel; closing it ends the connection.
    /// - Throws: ``EnclaveConnectError``.
    func connect(
        to address: EnclaveAddress,
        as expectedUser: UInt32
    ) async throws(EnclaveConnectError) -> any Channel {
        try await address.connect(on: eventLoop) { ready in
            EnclaveHandler(link: self, address: address, expectedUser: expectedUser, ready: ready)
        }
    }
}
