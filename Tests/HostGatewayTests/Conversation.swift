// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Foundation
import HTTPTypes
import Logging
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Protocol
import Settings
import Testing

@testable import Contract
@testable import HostGateway

/// A client's connection without a network, to a gateway whose enclave is never connected. Its clock only advances when
/// a test moves it.
struct Conversation {
    let channel: EmbeddedChannel
    let admission: Admission
    let batch: AnswerBatch
    let socket = PretendedSocket()

    /// - Parameters:
    ///   - timeout: the time limit of a request. It is compared with the real clock, so 0 ends at once and an hour does
    ///     not.
    ///   - inFlight: 0 makes every call wait in the queue forever.
    init(
        timeout: TimeAmount = .hours(1), inFlight: Int = 1, queue: Int = 0, drain: Drain = .none,
        place: ConnectionLimit.Place = .served
    ) throws {
        let loop = EmbeddedEventLoop()
        let gateway = Self.context(loop, timeout: timeout, inFlight: inFlight, queue: queue, drain: drain)
        admission = gateway.admission
        batch = try #require(gateway.enclave.link(on: loop)).answers
        channel = EmbeddedChannel(
            handlers: [socket, HTTPConversation(gateway: gateway, on: loop, place: place)], loop: loop)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    /// What a connection needs from its gateway.
    static func context(
        _ loop: EmbeddedEventLoop, timeout: TimeAmount, inFlight: Int = 1, queue: Int = 0, drain: Drain = .none,
        budget: BodyBudget = BodyBudget()
    ) -> GatewayContext {
        let registry = PrometheusRegistry()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return GatewayContext(
            dispatcher: RequestDispatcher(
                table: RouteTable(Self.routes),
                origins: OriginRules(isLoopbackOnly: true, allowedNames: [])
            ),
            conventions: ConventionsConfiguration(
                timeout: timeout, bodyLimit: 1000, identifiers: RequestIdentifier()),
            connections: ConnectionLimit(1),
            admission: Admission(inFlightLimit: inFlight, queueLimit: queue),
            bodyBudget: budget,
            enclave: EnclaveClient(
                address: .unix(path: "/nowhere"), expectedUser: 0, eventLoops: [loop],
                metrics: EnclaveMetrics(registry: registry),
                logger: logger),
            drain: drain,
            metrics: GatewayMetrics(
                routes: Self.routes.map { .init(method: $0.method.rawValue, path: $0.path) }, registry: registry),
            logger: logger
        )
    }

    /// Longer than the real clock has been running.
    static let slowTime = TimeAmount.hours(1_000_000)

    private static let routes = [
        Route(.test(.get, "/now")) { call in
            .answer(Answer(body: ByteBuffer(string: "now\(call.query)")))
        },
        Route(.test(.post, "/echo")) { call in
            .answer(Answer(body: call.body))
        },
        Route(.test(.get, "/later")) { call in
            .wait { eventLoop in
                eventLoop.scheduleTask(in: call.query == "slow" ? slowTime : .seconds(1)) {
                    guard call.query != "fail" else { throw RequestError.missingField("late") }
                    return Answer(body: ByteBuffer(string: "later\(call.query)"))
                }.futureResult
            }
        },
        Route(.test(.post, "/call", access: .queue)) { _ in
            .call(
                .info(timeout: .seconds(1)) {
                    Answer(body: ByteBuffer(string: "\(try $0.get())"))
                })
        },
    ]

    // MARK: The client's side

    func head(
        _ path: String = "/now",
        _ method: HTTPRequest.Method = .get,
        _ fields: HTTPFields = [:],
        authority: String? = "localhost"
    ) throws {
        let head = HTTPRequestHead(method, path, host: authority, fields)
        try channel.writeInbound(HTTPServerRequestPart.head(head))
    }

    func body(_ count: Int) throws {
        try channel.writeInbound(HTTPServerRequestPart.body(ByteBuffer(repeating: UInt8(ascii: "x"), count: count)))
    }

    func end() throws {
        try channel.writeInbound(HTTPServerRequestPart.end(nil))
    }

    func request(_ path: String = "/now", _ method: HTTPRequest.Method = .get, _ fields: HTTPFields = [:]) throws {
        try head(path, method, fields)
        try end()
    }

    /// Reports invalid HTTP, as the parser does.
    func garbage() {
        struct Garbage: Error {}
        channel.pipeline.fireErrorCaught(Garbage())
    }

    /// What the client has received since the last call.
    func answers() throws -> [HeardAnswer] {
        var answers: [HeardAnswer] = []
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
            if bytes.readableBytes > 0 { answers.append(try HeardAnswer(String(buffer: bytes))) }
        }
        return answers
    }

    /// The only answer that the client has received since the last call.
    func answer() throws -> HeardAnswer {
        let answers = try answers()
        try #require(answers.count == 1)
        return answers[0]
    }

    var isOpen: Bool { channel.isActive }

    /// Moves the clock to the present, so that everything due happens.
    func letTimePass() {
        channel.embeddedEventLoop.advanceTime(to: .now())
    }

    /// Lets time pass, until the work that a request waits for is done.
    func letWaitPass(_ time: TimeAmount = .seconds(1)) {
        channel.embeddedEventLoop.advanceTime(by: time)
    }

    /// For as long as the server reads from a refused client.
    func letLingerPass() {
        channel.embeddedEventLoop.advanceTime(by: .seconds(2))
    }
}

/// What an embedded channel lacks of a socket: sides that close one by one, and a buffer that can be full.
final class PretendedSocket: ChannelDuplexHandler {
    typealias InboundIn = Any
    typealias OutboundIn = ByteBuffer

    var isFull = false
    private var isInputClosed = false

    func flush(context: ChannelHandlerContext) {
        if !isFull { context.flush() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { isInputClosed = true }
        context.fireUserInboundEventTriggered(event)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard mode == .output, !isInputClosed else { return context.close(mode: mode, promise: promise) }
        promise?.succeed()
    }
}

/// An answer, as received by a client.
struct HeardAnswer {
    let head: HTTPResponse
    let body: String

    init(_ text: String) throws {
        let end = try #require(text.range(of: "\r\n\r\n"))
        let lines = text[..<end.lowerBound].components(separatedBy: "\r\n")
        let status = lines[0].split(separator: " ", maxSplits: 2)
        try #require(status[0] == "HTTP/1.1")
        var head = HTTPResponse(
            status: .init(code: try #require(Int(status[1])), reasonPhrase: String(status[2])))
        for line in lines.dropFirst() {
            let field = line.components(separatedBy: ": ")
            try #require(field.count == 2)
            head.headerFields.append(HTTPField(name: try #require(HTTPField.Name(field[0])), value: field[1]))
        }
        self.head = head
        body = String(text[end.upperBound...])
        // The answer to HEAD has the length of a body, but none.
        try #require(body.isEmpty || head.headerFields[.contentLength] == "\(body.utf8.count)")
    }

    var status: Int { head.status.code }
    var closes: Bool { head.headerFields[.connection] == "close" }
    var reason: String? {
        body.firstMatch(of: #/"reason":"(\w+)"/#).map { String($0.1) }
    }
}
