// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore
import NIOHTTP1
import Synchronization

/// Answers the requests of one connection, one after the other.
struct Connection<Handler: Responder> {
    typealias Parts = NIOAsyncChannel<HTTPServerRequestPart, HTTPServerResponsePart>

    /// The bytes of all bodies that are in memory.
    final class BodyBudget: Sendable {
        private let mostBytes = 8 * Handler.bodyLimit
        private let used = Atomic(0)

        /// The bytes count even if they are too many.
        func take(_ count: Int) -> Bool { used.add(count, ordering: .relaxed).newValue <= mostBytes }
        func release(_ count: Int) { used.subtract(count, ordering: .relaxed) }
    }

    /// A stranger cannot hold a connection for longer.
    private static var timeForStrangers: TimeAmount { .seconds(10) }
    /// Longer than clients keep an idle connection, so that none is closed while a request is on its way.
    private static var timeForRequest: TimeAmount { .seconds(300) }
    /// A long body is written in pieces, so that it is not in memory twice.
    private static var pieceBytes: Int { 256 << 10 }

    let parts: Parts
    let handler: Handler
    let budget: BodyBudget

    private typealias Part = HTTPServerResponsePart
    private typealias Incoming = NIOAsyncChannelInboundStream<HTTPServerRequestPart>.AsyncIterator

    func serve() async {
        var deadline = closing(in: Self.timeForStrangers)
        defer { deadline.cancel() }
        try? await parts.executeThenClose { inbound, _ in
            var incoming = inbound.makeAsyncIterator()
            while case .head(let head) = try await incoming.next(isolation: #isolation) {
                guard try await answer(head, from: &incoming, &deadline) else { return }
            }
        }
    }

    /// - Returns: whether the connection stays open.
    private func answer(
        _ head: HTTPRequestHead, from incoming: inout Incoming, _ deadline: inout Scheduled<Void>
    ) async throws -> Bool {
        var body: [UInt8] = []
        defer { budget.release(body.count) }
        var known: Handler.Route?
        do {
            let route = try handler.route(for: head)
            known = route
            if !route.isOpen { exchange(&deadline, with: closing(in: Self.timeForRequest)).cancel() }
            try await read(head, from: &incoming, into: &body, limit: route.isOpen ? 0 : Handler.bodyLimit)
            deadline.cancel()
            let client = Requester { [channel = parts.channel] in channel.isActive }
            let response = await handler.answer(Request(route: route, body: body, client: client))
            deadline = closing(in: Self.timeForRequest)
            let staysOpen = head.isKeepAlive && !head.offersUpgrade && !route.isOpen
            try await client.respond { try await write(response, to: head, keepAlive: staysOpen) }
            return staysOpen
        } catch let error as RequestError {
            exchange(&deadline, with: closing(in: Self.timeForStrangers)).cancel()
            // A client reads its answer only after it has sent its body, unless it waits for a sign.
            if !body.isEmpty || !head.expectsContinue {
                while case .body = try await incoming.next(isolation: #isolation) {}
            }
            try await write(handler.refusal(error, on: known), to: head, keepAlive: false)
            return false
        }
    }

    private func closing(in time: TimeAmount) -> Scheduled<Void> {
        parts.channel.eventLoop.scheduleTask(in: time) { [channel = parts.channel] in channel.close(promise: nil) }
    }

    private func read(
        _ head: HTTPRequestHead, from incoming: inout Incoming, into body: inout [UInt8], limit: Int
    ) async throws {
        var tooLarge: RequestError {
            RequestError(.bodyTooLarge, message: "The request body is larger than \(limit) bytes.")
        }
        let announced = head.headers.first(name: "Content-Length").flatMap { UInt64($0) } ?? 0
        guard announced <= limit else { throw tooLarge }
        if head.expectsContinue {
            try await parts.channel.writeAndFlush(Part.head(HTTPResponseHead(version: .http1_1, status: .continue)))
                .get()
        }
        while true {
            switch try await incoming.next(isolation: #isolation) {
            case .body(let bytes):
                body += bytes.readableBytesView
                guard budget.take(bytes.readableBytes) else {
                    throw RequestError(
                        .busy, message: "The server is handling too many large requests.", hint: "try again")
                }
                guard body.count <= limit else { throw tooLarge }
            case .end: return
            case .head, nil: throw ChannelError.eof
            }
        }
    }

    /// Returns when all is written, so that closing cuts nothing off.
    private func write(_ response: Response, to request: HTTPRequestHead, keepAlive: Bool) async throws {
        defer { withExtendedLifetime(response.reservation) {} }
        let channel = parts.channel
        channel.write(Part.head(response.head(keepAlive: keepAlive)), promise: nil)
        var rest = request.method == .HEAD ? [] : response.body[...]
        while rest.count > Self.pieceBytes {
            try await channel.writeAndFlush(Part.body(.byteBuffer(ByteBuffer(bytes: rest.prefix(Self.pieceBytes)))))
                .get()
            rest = rest.dropFirst(Self.pieceBytes)
        }
        channel.write(Part.body(.byteBuffer(ByteBuffer(bytes: rest))), promise: nil)
        try await channel.writeAndFlush(Part.end(nil)).get()
    }
}

extension HTTPRequestHead {
    /// NIO's decoder reads nothing after such a request, even if the offer is ignored. Java's client always makes one.
    fileprivate var offersUpgrade: Bool { headers.contains(name: "Upgrade") }
    fileprivate var expectsContinue: Bool { headers.first(name: "Expect")?.lowercased() == "100-continue" }
}
