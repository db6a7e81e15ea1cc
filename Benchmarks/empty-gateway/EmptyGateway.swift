// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import NIOCore
import NIOPosix
import Protocol

/// The limit for any gateway on SwiftNIO: for whatever a client sends, it asks the enclave for a phrase, and then
/// sends a constant answer. It parses nothing, and serves one client at a time.
///
/// The arguments are the enclave's socket, and the port on 127.0.0.1.
@main
struct EmptyGateway {
    static func main() {
        let arguments = CommandLine.arguments
        guard arguments.count == 3, let port = UInt16(arguments[2]) else { fail("expected a socket and a port") }
        do {
            try serve(socket: arguments[1], port: Int(port))
        } catch {
            fail("\(error)")
        }
    }

    private static func serve(socket: String, port: Int) throws {
        let seed = GenerateSeedRequest(strength: .bits256, language: .english, passphrase: nil)
        let head = RequestHead(identifier: 1, deadlineMilliseconds: 10_000, requestIdentifier: "benchmark")
        let request = try ByteBuffer(bytes: Message.request(head, Payload(.generateSeed, request: seed)).frame())
        let answer = ByteBuffer(
            string: "HTTP/1.1 200 OK\r\nContent-Length: 300\r\n\r\n" + String(repeating: "1", count: 300))

        let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        let client = NIOLoopBoundBox<(any Channel)?>.makeEmptyBox(eventLoop: loop)
        let welcome = loop.makePromise(of: Void.self)
        let enclave = try ClientBootstrap(group: loop)
            .channelOption(.maxMessagesPerRead, value: 1)
            .channelInitializer { channel in
                OnRead.add(to: channel) { reply in
                    guard let client = client.value else { return welcome.succeed() }
                    // A refusal is shorter than 24 words with their entropy.
                    guard reply.readableBytes > 150 else { fail("the enclave refused a request") }
                    client.writeAndFlush(answer, promise: nil)
                }
            }
            .connect(unixDomainSocketPath: socket).wait()
        try enclave.writeAndFlush(ByteBuffer(bytes: Message.hello(Hello(spoken: Version.spoken)).frame())).wait()
        try welcome.futureResult.wait()
        try ServerBootstrap(group: loop)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelInitializer { channel in
                OnRead.add(to: channel) { _ in
                    client.value = channel
                    enclave.writeAndFlush(request, promise: nil)
                }
            }
            .bind(host: "127.0.0.1", port: port).wait().closeFuture.wait()
    }

    private static func fail(_ reason: String) -> Never {
        print("empty-gateway: \(reason)")
        exit(1)
    }
}

/// Passes all that a channel reads to a closure.
private final class OnRead: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let take: (ByteBuffer) -> Void

    private init(_ take: @escaping (ByteBuffer) -> Void) { self.take = take }

    static func add(to channel: any Channel, _ take: @escaping (ByteBuffer) -> Void) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(OnRead(take)) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { take(unwrapInboundIn(data)) }
}
