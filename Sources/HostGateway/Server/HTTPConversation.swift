// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import NIOSSL
import Contract
import HTTPTypes
import NIOCore
import NIOHTTP1

/// One client's connection, which answers requests one at a time.
///
/// Everything happens on the connection's event loop, which also has a link to the enclave. This class handles invalid
/// HTTP, the time limit of requests, `Expect: 100-continue`, idle connections, and closing without losing the answer to
/// a client that is still sending.
final class HTTPConversation: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Input that arrived while a request was being answered.
    private enum Arrival {
        case head(ClientHead)
        case body(ByteBuffer)
        case end
        case unreadable(any Error)
        case endOfInput
    }

    let gateway: GatewayContext
    let place: ConnectionLimit.Place
    private let answers: AnswerBatch
    var exchange: Exchange?
    /// The decoder stops after a request for another protocol, so the reader must replace it.
    var isDecoderSpent = false
    private var isUpgradeAsked = false
    var lastActive = NIODeadline.now()
    var timer: Scheduled<Void>?
    /// Once true, no further request is answered.
    var isDone = false
    private var discarded = 0
    /// The client's IP address.
    private var client: String?
    /// The host of the last request that passed the checks.
    private var acceptedHost: String?
    private var backlog = CircularBuffer<Arrival>()
    private var isTakingBacklog = false
    /// As the channel reports it. Asking the channel for each part of a request takes longer.
    private var isWritable = true
    private var isReadHeld = false
    private var isInputClosed = false
    /// Whether the server is stopping. The current answer is then the last one.
    private var isStopping = false

    /// - Parameter place: whether the client is served at all.
    init(gateway: GatewayContext, on eventLoop: any EventLoop, place: ConnectionLimit.Place = .served) {
        self.gateway = gateway
        self.place = place
        answers = gateway.enclave.link(on: eventLoop)?.answers ?? AnswerBatch(logger: gateway.logger)
    }

    // MARK: From the client

    func channelActive(context: ChannelHandlerContext) {
        client = context.remoteAddress?.ipAddress
        if place == .closed { close(context) } else { armTimer(context) }
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let parsed):
            let head = ClientHead(parsed)
            isUpgradeAsked = head.asksForUpgrade
            arrive(context, .head(head))
        case .body(let bytes): arrive(context, body: bytes)
        case .end:
            if isUpgradeAsked { isDecoderSpent = true }
            arrive(context, .end)
        }
    }

    private func arrive(_ context: ChannelHandlerContext, body: ByteBuffer) {
        guard isDone else { return arrive(context, .body(body)) }
        discarded += body.readableBytes
        if discarded > Self.lingerBytes { close(context) }
    }

    /// Keeps input until the previous request is answered and the client has read the answer. So a client that does not
    /// read cannot send more requests.
    private func arrive(_ context: ChannelHandlerContext, _ arrival: Arrival) {
        guard !isDone else { return }
        guard !isTakingBacklog, isReady else { return backlog.append(arrival) }
        takeBacklog(context, after: arrival)
    }

    /// A loop instead of recursion, because a thousand pipelined requests would use up the stack.
    private func takeBacklog(_ context: ChannelHandlerContext, after first: Arrival? = nil) {
        guard !isTakingBacklog else { return }
        isTakingBacklog = true
        if let first { take(context, first) }
        while !backlog.isEmpty, !isDone, exchange?.isComplete != true, isWritable,
            let arrival = backlog.popFirst()
        {
            take(context, arrival)
        }
        isTakingBacklog = false
        resumeReading(context)
    }

    func resumeReading(_ context: ChannelHandlerContext) {
        guard isReadHeld, isReady else { return }
        isReadHeld = false
        context.read()
    }

    private func take(_ context: ChannelHandlerContext, _ arrival: Arrival) {
        switch arrival {
        case .head(let head): receive(context, head)
        case .body(let bytes): collect(context, bytes)
        case .end:
            exchange?.isComplete = true
            dispatch(context)
        case .unreadable(let refusal): finish(context, .failure(refusal), closes: true)
        case .endOfInput: closeAfterAnswers(context)
        }
    }

    /// Whether more input can be handled: no request waits for its answer, and the client reads its answers.
    var isReady: Bool {
        isDone || exchange?.isComplete != true && backlog.isEmpty && isWritable
    }

    /// How many bytes of the current body are still missing, if its length was announced.
    var expectedBytes: Int {
        exchange.map { $0.readsBody ? $0.body.expectedBytes : 0 } ?? 0
    }

    /// Keeps reading while no input waits, because stopping and restarting would cost two system calls per request.
    func read(context: ChannelHandlerContext) {
        if isDone || backlog.isEmpty && isWritable { context.read() } else { holdRead() }
    }

    /// Delays reading until more input can be handled.
    func holdRead() {
        isReadHeld = true
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        isWritable = context.channel.isWritable
        if isWritable { takeBacklog(context) }
        context.fireChannelWritabilityChanged()
    }

    private func receive(_ context: ChannelHandlerContext, _ head: ClientHead) {
        let exchange = Exchange(head, gateway)
        self.exchange = exchange
        do {
            guard place == .served else { throw Refusal.tooManyConnections }
            try exchange.accept(gateway.dispatcher.receive(head, after: acceptedHost), from: client, gateway)
            acceptedHost = head.authority
        } catch {
            exchange.refusal = error
            if Refusal(error).closes || head.expectsContinue || place != .served {
                return finish(context, .failure(error), closes: true)
            }
        }
        if head.expectsContinue {
            context.writeAndFlush(
                wrapOutboundOut(ByteBuffer(staticString: "HTTP/1.1 100 Continue\r\n\r\n")), promise: nil)
        }
    }

    private func collect(_ context: ChannelHandlerContext, _ bytes: ByteBuffer) {
        guard let exchange else { return }
        do {
            guard !exchange.readsBody else { return try exchange.body.append(bytes) }
            // A body that is not needed is skipped, up to the same limit.
            discarded += bytes.readableBytes
            if discarded > gateway.conventions.bodyLimit { throw exchange.refusal ?? exchange.body.tooLarge }
        } catch {
            finish(context, .failure(error), closes: true)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let event = event as? ChannelEvent, event == .inputClosed {
            // A client can close its sending side after a complete request and still get the answer.
            guard !isDone else { return closeAfterAnswers(context) }
            isInputClosed = backlog.isEmpty
            return arrive(context, .endOfInput)
        }
        if event is ChannelShouldQuiesceEvent {
            isStopping = true
            if exchange == nil, !isDone { closeSoon(context) }
            return
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The client stopped sending without TLS's last message. `inputClosed` follows, as without TLS.
        guard error as? NIOSSLError != .uncleanShutdown else { return }
        guard !(error is ChannelError), !(error is IOError), !(error is NIOSSLError), !(error is BoringSSLError) else {
            return close(context)
        }
        // An incomplete request gets this error as its answer. After a complete request, the error has to wait.
        arrive(context, .unreadable(Refusal(unreadable: error)))
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        isDone = true
        if let exchange {
            exchange.end(gateway.admission)
            gateway.metrics.requestAbandoned()
        }
        exchange = nil
        context.fireChannelInactive()
    }

    // MARK: The request's work

    private func dispatch(_ context: ChannelHandlerContext) {
        guard let exchange else { return }
        if let refusal = exchange.refusal { return finish(context, .failure(refusal)) }
        do {
            switch exchange.reception {
            case .route(let index):
                let route = gateway.dispatcher.table.routes[index]
                let step = try gateway.dispatcher.begin(
                    route, exchange.head, exchange.body.bytes, requestIdentifier: exchange.identifier,
                    context: exchange.context(gateway.audit), client: exchange.pass.client)
                // The step has what it needs from the body. The part of the budget stays taken until the answer.
                exchange.body.release()
                take(context, step, isAdmitted: route.isAdmitted, for: exchange)
            case .otherMethods where exchange.isPreflight: finish(context, .success(.json { _ in }))
            case .otherMethods(let routes):
                start(context, gateway.dispatcher.wrongMethod(routes), for: exchange)
            case nil:
                throw RequestError(.internal, message: "Something went wrong in the gateway.")
            }
        } catch {
            finish(context, .failure(error))
        }
    }

    private func take(_ context: ChannelHandlerContext, _ step: Step, isAdmitted: Bool, for exchange: Exchange) {
        switch step {
        case .answer(let answer): if !continues(context, answer, for: exchange) { finish(context, .success(answer)) }
        case .call(let call) where isAdmitted: enter(context, call, for: exchange)
        case .call(let call): start(context, call, for: exchange)
        case .outcome(let outcome): finishWhenEntered(context, outcome, for: exchange)
        case .wait(let work): wait(context, work(context.eventLoop), for: exchange)
        }
    }

    /// Starts the sequel of an answer, if it has one. The request leaves the queue meanwhile, or two gateways that wait
    /// for each other could fill both queues.
    private func continues(_ context: ChannelHandlerContext, _ answer: Answer, for exchange: Exchange) -> Bool {
        guard let sequel = answer.sequel else { return false }
        exchange.leave(gateway.admission)
        context.eventLoop.makeFutureWithTask(sequel).assumeIsolated().whenSuccess { step in
            if self.exchange === exchange { self.take(context, step, isAdmitted: true, for: exchange) }
        }
        return true
    }

    /// Calls the enclave when it is the request's turn.
    private func enter(_ context: ChannelHandlerContext, _ call: EnclaveCall, for exchange: Exchange) {
        switch gateway.admission.tryToEnter() ? .admitted : queue(context, call, for: exchange) {
        case .admitted:
            exchange.place = .admitted
            start(context, call, for: exchange)
        case .queued(let number):
            exchange.place = .queued(number)
        case .refused:
            finish(context, .failure(RequestError(.busy, message: "Too many requests are waiting; try again soon.")))
        }
    }

    private func queue(_ context: ChannelHandlerContext, _ call: EnclaveCall, for exchange: Exchange) -> Admission.Entry
    {
        let eventLoop = context.eventLoop
        let bound = NIOLoopBound((self, context, exchange), eventLoop: eventLoop)
        return gateway.admission.enter {
            eventLoop.execute {
                let (conversation, context, exchange) = bound.value
                guard conversation.exchange === exchange else { return }
                exchange.place = .admitted
                conversation.start(context, call, for: exchange)
            }
        }
    }

    private func start(_ context: ChannelHandlerContext, _ call: EnclaveCall, for exchange: Exchange) {
        let (answer, outlivesClient) = (call.answer, call.outlivesClient)
        let ongoing = gateway.enclave.start(call, on: context.eventLoop, requestIdentifier: exchange.identifiers) {
            outcome in
            guard self.exchange === exchange else {
                if outlivesClient { _ = try? answer(outcome) }
                return
            }
            exchange.call = nil
            self.finishWhenEntered(context, Result { try answer(outcome) }, for: exchange)
        }
        // The call may already be finished.
        if self.exchange === exchange, !outlivesClient { exchange.call = ongoing }
    }

    /// No answer leaves before its entry in the audit log is on the disk.
    private func finishWhenEntered(
        _ context: ChannelHandlerContext, _ outcome: Result<Answer, any Error>, for exchange: Exchange
    ) {
        if case .success(let answer) = outcome, continues(context, answer, for: exchange) { return }
        if case .success(var answer) = outcome, let prelude = answer.prelude.take() {
            return context.eventLoop.makeFutureWithTask(prelude).assumeIsolated().whenComplete { _ in
                if self.exchange === exchange { self.finishWhenEntered(context, .success(answer), for: exchange) }
            }
        }
        guard let audit = gateway.audit else { return finish(context, outcome) }
        let (receipt, needsEntry): (Receipt?, Bool) =
            switch outcome {
            case .success(let answer): (answer.decision?.receipt, exchange.needsEntry)
            case .failure(let error): (Refusal(error).decision?.receipt, false)
            }
        guard needsEntry || receipt != nil else { return finish(context, outcome) }
        wait(context, audit.written(receipt, on: context.eventLoop).flatMapResult { outcome }, for: exchange)
    }

    /// Answers when the future completes, unless the client has left or already has an answer.
    private func wait(_ context: ChannelHandlerContext, _ answer: EventLoopFuture<Answer>, for exchange: Exchange) {
        answer.assumeIsolated().whenComplete { outcome in
            if self.exchange === exchange { self.finish(context, outcome) }
        }
    }

    // MARK: To the client

    func finish(
        _ context: ChannelHandlerContext,
        _ outcome: Result<Answer, any Error>,
        closes: Bool = false
    ) {
        let exchange = self.exchange ?? Exchange(unreadable: gateway)
        self.exchange = nil
        exchange.end(gateway.admission)
        let conclusion = Conclusion(outcome, exchange)
        let answer = conclusion.answer
        let isStopping = isStopping || gateway.drain.hasBegun
        let persistence = exchange.head.persistence
        let isLast = closes || isStopping || isInputClosed || conclusion.closes || persistence == .closes
        let bytes = gateway.conventions.bytes(
            of: answer,
            requestIdentifier: exchange.identifier,
            fields: conclusion.fields + exchange.pageFields,
            connection: isLast ? "close" : persistence == .asksToStay ? "keep-alive" : nil,
            hasBody: exchange.head.method != .head
        )
        discarded = 0
        lastActive = .now()
        conclusion.record(exchange, at: lastActive, from: client, gateway, in: &answers.log)
        answers.deliver(AnswerBatch.Delivery(conversation: self, context: context, bytes: bytes, isLast: isLast))
    }

    /// Writes an answer, and goes on with the next request.
    func send(_ delivery: AnswerBatch.Delivery) {
        let (context, bytes) = (delivery.context, delivery.bytes.rest ?? delivery.bytes.first)
        if delivery.bytes.rest != nil { context.write(wrapOutboundOut(delivery.bytes.first), promise: nil) }
        if isInputClosed {
            context.write(wrapOutboundOut(bytes), promise: nil)
            closeAfterAnswers(context)
        } else if delivery.isLast {
            context.write(wrapOutboundOut(bytes), promise: nil)
            linger(context)
        } else {
            context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
            takeBacklog(context)
        }
    }
}
