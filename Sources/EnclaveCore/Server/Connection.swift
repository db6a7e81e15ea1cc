// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Logging
import Protocol
import SecretMemory
import Synchronization

/// One peer. Its own thread reads frames into locked memory, and answers all complete frames of a read in one write.
/// Other threads help it with the wallet calls among them.
/// Only a message that exceeds this memory and has no secrets is collected outside of it.
final class Connection: Sendable {
    /// How often the time limits of a silent peer are checked.
    static let tickMilliseconds: Int32 = 250

    private let descriptor: Int32
    private let receive: LockedBuffer
    private let frameLimit: Int
    private let handler: RequestHandler
    private let logger: Logger
    private let pending = PendingRequests()
    private let isStopping = Atomic(false)
    let outbox: Outbox

    /// - Parameters:
    ///   - descriptor: a connected socket with receive and send timeouts; the outbox closes it.
    ///   - frameLimit: bytes that may follow a frame's length.
    init(
        descriptor: Int32,
        receive: LockedBuffer,
        outbox: Outbox,
        frameLimit: Int,
        handler: RequestHandler,
        logger: Logger
    ) {
        self.descriptor = descriptor
        self.receive = receive
        self.outbox = outbox
        self.frameLimit = frameLimit
        self.handler = handler
        self.logger = logger
    }

    /// Serves the peer until it leaves, breaks the protocol or the enclave stops.
    func serve() {
        var reader = FrameReader(limit: frameLimit)
        var session = Session()
        while !session.isOver {
            switch fill(&reader, hasTimeLimit: !session.isGreeted || reader.isInFrame) {
            case .bytes:
                takeFrames(&reader, &session)
                outbox.flush()
            case .nothing:
                break
            case .end:
                session.end(nil)
            }
            if reader.isOverdue(at: .now) { session.end("timed out waiting for the rest of a frame") }
            if session.isLate(at: .now) { session.end("timed out waiting for a greeting") }
        }
        if let cause = session.cause { logger.warning("connection closed", metadata: ["cause": "\(cause)"]) }
        finishPending()
        receive.buffer.wipe(0..<receive.buffer.count)
    }

    /// Stops accepting requests; callable from any thread. Requests already received are still answered.
    func stop() {
        isStopping.store(true, ordering: .relaxed)
        outbox.stopReceiving()
    }

    /// Waits for the workers if the enclave ends the connection. If the peer left, there is nothing to wait for.
    private func finishPending() {
        guard isStopping.load(ordering: .relaxed) else { return pending.cancelAll() }
        let deadline = ContinuousClock.now + .milliseconds(Limits.stopMilliseconds)
        while !pending.isEmpty, ContinuousClock.now < deadline { usleep(1000) }
        pending.cancelAll()
    }

    // MARK: Reading

    private enum Read {
        case bytes
        case nothing
        case end
    }

    private func fill(_ reader: inout FrameReader, hasTimeLimit: Bool) -> Read {
        // A thread that waits in `recv` is also woken whenever the peer reads an answer. One in `poll` is not.
        var input = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard unsafe poll(&input, 1, hasTimeLimit ? Self.tickMilliseconds : -1) != 0 else { return .nothing }
        let start = reader.filled
        let count = receive.buffer.withMutableBytes { span in
            unsafe span.withUnsafeMutableBytes { bytes in
                guard let base = bytes.baseAddress else { return 0 }
                return unsafe recv(descriptor, base + start, bytes.count - start, 0)
            }
        }
        if count > 0 {
            reader.received(count, at: .now)
            return .bytes
        }
        if count < 0, errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR { return .nothing }
        return .end
    }

    private func takeFrames(_ reader: inout FrameReader, _ session: inout Session) {
        defer { answerWalletCalls(&session) }
        while !session.isOver {
            let step = receive.buffer.withBytes { reader.next(in: $0) }
            switch step {
            case .needMore:
                answerWalletCalls(&session)
                reader.compact(&receive.buffer)
                return
            case .tooLong:
                session.end("a frame exceeded the size limit")
            case .notAFrame:
                session.end("an invalid frame")
            case .frame(let plain, let secrets):
                take(receive.buffer.withBytes { Self.copy($0.extracting(plain)) }, secrets: secrets, &session)
            case .large(let plainCount):
                guard session.isGreeted else { return session.end("a large frame before the greeting") }
                session.largeMessage.begin(count: plainCount)
            case .part(let part, let isLast):
                takePart(part, isLast: isLast, &session)
            case .oversized(let plainPrefix):
                let prefix = receive.buffer.withBytes { Self.copy($0.extracting(plainPrefix)) }
                refuseOversized(prefix, &session)
            }
        }
    }

    private func takePart(_ part: Range<Int>, isLast: Bool, _ session: inout Session) {
        receive.buffer.withBytes { session.largeMessage.append($0.extracting(part)) }
        guard isLast else { return }
        take(session.largeMessage.finish(), secrets: 0..<0, &session)
    }

    private static func copy(_ bytes: borrowing Span<UInt8>) -> [UInt8] {
        unsafe bytes.withUnsafeBufferPointer { unsafe Array($0) }
    }

    // MARK: Messages

    /// - Parameter secrets: their place in the receive buffer. They are zeroed as soon as the message is handled.
    private func take(_ plain: [UInt8], secrets: Range<Int>, _ session: inout Session) {
        do throws(FrameError) {
            let message = try Message(plain: plain, secretCount: secrets.count)
            if case .request(let head, let payload) = message, session.isGreeted, WalletFrame.tags.contains(payload.tag)
            {
                return session.walletCalls.append(
                    WalletFrame(plain: plain, head: head, payload: payload, secrets: secrets))
            }
            answerWalletCalls(&session)
            switch message {
            case .hello(let hello) where !session.isGreeted:
                greet(hello, &session)
            case .request(let head, let payload) where session.isGreeted:
                try handle(head, payload, secrets: secrets)
            case .cancel(let identifier) where session.isGreeted:
                pending.cancel(identifier)
            default:
                session.end("an unexpected message")
            }
        } catch {
            refuse(plain, error, &session)
        }
        receive.buffer.wipe(secrets)
    }

    private func handle(_ head: RequestHead, _ payload: Payload, secrets: Range<Int>) throws(FrameError) {
        try receive.buffer.withBytes { bytes throws(FrameError) in
            try handler.handle(head, payload, secrets: bytes.extracting(secrets), outbox: outbox, pending: pending)
        }
    }

    /// Answers the wallet calls that have collected, on all cores. Meanwhile nothing writes to the receive buffer.
    private func answerWalletCalls(_ session: inout Session) {
        guard !session.walletCalls.isEmpty else { return }
        let frames = exchange(&session.walletCalls, with: [])
        handler.signers.share(parts: frames.count) { [self] place in
            let frame = frames[place]
            do throws(FrameError) {
                try handle(frame.head, frame.payload, secrets: frame.secrets)
            } catch {
                frame.fault.withLock { $0 = error }
            }
        }
        for frame in frames {
            receive.buffer.wipe(frame.secrets)
            if let fault = frame.fault.withLock({ $0 }) { refuse(frame.plain, fault, &session) }
        }
    }

    private func greet(_ hello: Hello, _ session: inout Session) {
        guard let spoken = hello.spoken else { return session.end("unexpected protocol in the handshake") }
        let version = Version.common(spoken, Version.spoken)
        outbox.send(
            .welcome(
                Welcome(
                    version: version,
                    spoken: Version.spoken,
                    product: Version.product,
                    frameLimit: UInt32(frameLimit)
                )
            )
        )
        session.isGreeted = true
        guard version == nil else { return }
        outbox.flush()
        session.end(
            "no protocol version in common: the peer speaks \(spoken.lowerBound) to \(spoken.upperBound),"
                + " this enclave \(Version.spoken.lowerBound) to \(Version.spoken.upperBound)"
        )
    }

    /// Answers a message that cannot be read. A field that only a newer gateway knows does not count against the
    /// connection.
    private func refuse(_ plain: [UInt8], _ error: FrameError, _ session: inout Session) {
        guard session.isGreeted else { return session.end("an invalid greeting") }
        let identifier = Message.requestHead(ofPlainPrefix: plain)?.identifier ?? 0
        outbox.send(.reply(identifier: identifier, Payload(refusal: EnclaveError(.malformedMessage))))
        guard error != .unknownField else { return }
        session.malformed += 1
        if session.malformed >= Limits.malformedFrames {
            outbox.flush()
            session.end("too many malformed messages")
        }
    }

    private func refuseOversized(_ prefix: [UInt8], _ session: inout Session) {
        guard session.isGreeted, let head = Message.requestHead(ofPlainPrefix: prefix) else {
            return session.end("a large frame that is not a request")
        }
        outbox.send(.reply(identifier: head.identifier, Payload(refusal: EnclaveError(.tooLarge))))
    }

    /// A wallet call or a batch, whose secrets are still in the receive buffer.
    private final class WalletFrame: Sendable {
        static let tags = [
            EnclaveOperation<NoFields, NoFields>.wallet.tag, EnclaveOperation<NoFields, NoFields>.batch.tag,
        ]

        let plain: [UInt8]
        let head: RequestHead
        let payload: Payload
        let secrets: Range<Int>
        /// Set if the payload cannot be read.
        let fault = Mutex<FrameError?>(nil)

        init(plain: [UInt8], head: RequestHead, payload: Payload, secrets: Range<Int>) {
            self.plain = plain
            self.head = head
            self.payload = payload
            self.secrets = secrets
        }
    }

    /// What is known about the peer so far.
    private struct Session {
        var isGreeted = false
        var malformed = 0
        var largeMessage = LargeMessage()
        var walletCalls: [WalletFrame] = []
        private(set) var isOver = false
        private(set) var cause: String?
        private let greetBy = ContinuousClock.now + .milliseconds(Limits.handshakeMilliseconds)

        mutating func end(_ cause: String?) {
            guard !isOver else { return }
            isOver = true
            self.cause = cause
        }

        func isLate(at now: ContinuousClock.Instant) -> Bool {
            !isGreeted && now > greetBy
        }
    }
}
