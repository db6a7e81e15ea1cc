// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOHTTP1
import NIOSSL

/// Writes one request at a time to a connection, and collects its answer. It closes a connection that cannot carry
/// another request before it gives the answer.
final class ReplyCollector: ChannelDuplexHandler {
    /// A request, and where its answer goes.
    struct Exchange: Sendable {
        let head: HTTPRequestHead
        let body: [UInt8]
        let outcome: EventLoopPromise<Outcome>
        let hasRoom: (@Sendable (Int) -> Bool)?
        let needsOnlyHead: Bool
    }

    struct Outcome: Sendable {
        let reply: HTTPReply
        /// nil if it cannot carry another request.
        let connection: (any Channel)?
    }

    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundIn = Exchange
    typealias OutboundOut = HTTPClientRequestPart

    private struct Pending {
        let outcome: EventLoopPromise<Outcome>
        let hasRoom: (@Sendable (Int) -> Bool)?
        let needsOnlyHead: Bool
        var isWritten = false
        var head: HTTPResponseHead?
        var body: [UInt8] = []
    }

    /// A body that no one needs is read only so that its connection can be used again.
    private static let timeForUnneededBody = TimeAmount.seconds(1)

    private let bodyLimit: Int
    private var pending: Pending?
    /// What has ended the connection, perhaps before its first request.
    private var failure: (any Error)?

    init(bodyLimit: Int) {
        self.bodyLimit = bodyLimit
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let exchange = Self.unwrapOutboundIn(data)
        promise?.succeed()
        if let failure { return exchange.outcome.fail(failure) }
        pending = Pending(outcome: exchange.outcome, hasRoom: exchange.hasRoom, needsOnlyHead: exchange.needsOnlyHead)
        context.write(Self.wrapOutboundOut(.head(exchange.head)), promise: nil)
        if !exchange.body.isEmpty {
            context.write(Self.wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: exchange.body)))), promise: nil)
        }
        context.write(Self.wrapOutboundOut(.end(nil))).assumeIsolated().whenSuccess { self.pending?.isWritten = true }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch Self.unwrapInboundIn(data) {
        case .head(let head):
            pending?.head = head
            let announced = head.headers.first(name: "Content-Length").flatMap { UInt64($0) } ?? 0
            if let refusal = refusal(ofLength: Int(clamping: announced)) { return end(with: refusal, context) }
            guard let pending, pending.needsOnlyHead else { return }
            let timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.timeForUnneededBody) {
                self.end(with: TimeLimitExceeded(), context)
            }
            pending.outcome.futureResult.whenComplete { _ in timer.cancel() }
        case .body(let bytes):
            guard let count = pending?.body.count else { return }
            if let refusal = refusal(ofLength: count + bytes.readableBytes) { return end(with: refusal, context) }
            pending?.body += bytes.readableBytesView
        case .end:
            guard let head = pending?.head, let done = pending.take() else { return }
            // A server can refuse a request before it has read all of it.
            let isReusable = head.isKeepAlive && done.isWritten && head.status != .switchingProtocols
            if !isReusable { context.close(promise: nil) }
            let reply = HTTPReply(status: Int(head.status.code), headers: head.headers, body: done.body)
            done.outcome.succeed(Outcome(reply: reply, connection: isReusable ? context.channel : nil))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case HTTPParserError.invalidEOFState, NIOSSLError.uncleanShutdown: end(with: HTTPClientError.closed, context)
        default: end(with: error, context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(with: HTTPClientError.closed, context)
    }

    private func refusal(ofLength length: Int) -> (any Error)? {
        guard length <= bodyLimit else { return HTTPClientError.tooLong }
        guard let hasRoom = pending?.hasRoom else { return nil }
        return hasRoom(length) ? nil : NoRoomForAnswer()
    }

    private func end(with error: any Error, _ context: ChannelHandlerContext) {
        guard failure == nil else { return }
        failure = error
        let ended = pending.take()
        if let ended, ended.needsOnlyHead, let head = ended.head {
            let reply = HTTPReply(status: Int(head.status.code), headers: head.headers, body: [])
            ended.outcome.succeed(Outcome(reply: reply, connection: nil))
        } else {
            ended?.outcome.fail(error)
        }
        context.close(promise: nil)
    }
}
