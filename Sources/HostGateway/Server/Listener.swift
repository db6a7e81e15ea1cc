// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import NIOPosix
import NIOSSL
import ServiceLifecycle

/// Accepts connections on one port. Each answers its requests on its own event loop
/// (`docs/architecture.md#in-the-gateway`).
///
/// On a graceful shutdown it closes the port, tells each connection to finish, and returns when all are closed.
/// Cancelling closes them at once.
struct Listener: Service {
    let address: String
    let port: UInt16
    /// For the log.
    let url: String
    let gateway: GatewayContext
    let eventLoopGroup: any EventLoopGroup

    private static let reads = AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 16 * 1024)

    /// - Throws: `IOError` if the address or the port is not available.
    func run() async throws {
        let socket = try await bind()
        gateway.logger.info("listening", metadata: ["url": "\(url)"])
        try await withGracefulShutdownHandler {
            try await withThrowingDiscardingTaskGroup { group in
                try await socket.executeThenClose { connections in
                    for try await connection in connections {
                        group.addTask { await Self.waitUntilClosed(connection) }
                    }
                }
            }
        } onGracefulShutdown: {
            socket.channel.close(promise: nil)
        }
    }

    private func bind() async throws -> NIOAsyncChannel<any Channel, Never> {
        try await ServerBootstrap(group: eventLoopGroup)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { socket in
                socket.eventLoop.makeCompletedFuture {
                    // Without file descriptors, accepting pauses for a second instead of ending.
                    let backoff = AcceptBackoffHandler(shouldForwardIOErrorCaught: false)
                    try socket.pipeline.syncOperations.addHandler(backoff)
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            // One small read at a time, because the bytes stay in memory until the request is answered.
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelOption(.recvAllocator, value: Self.reads)
            .bind(host: address, port: Int(port)) { connection in
                connection.eventLoop.makeCompletedFuture {
                    try addHandlers(to: connection)
                    return connection
                }
            }
    }

    private func addHandlers(to connection: any Channel) throws {
        let place = gateway.connections.enter()
        connection.closeFuture.whenComplete { [connections = gateway.connections] _ in connections.leave() }
        let conversation = HTTPConversation(gateway: gateway, on: connection.eventLoop, place: place)
        let pipeline = connection.pipeline.syncOperations
        if let tls = gateway.lock?.tlsContext(on: port) { try pipeline.addHandler(NIOSSLServerHandler(context: tls)) }
        try pipeline.addHandler(RequestReader(conversation: conversation, budget: gateway.bodyBudget))
        try pipeline.addHandler(conversation)
    }

    private static func waitUntilClosed(_ connection: any Channel) async {
        await withTaskCancellationHandler {
            await withGracefulShutdownHandler {
                _ = try? await connection.closeFuture.get()
            } onGracefulShutdown: {
                connection.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
            }
        } onCancel: {
            connection.close(promise: nil)
        }
    }
}

extension Channel {
    /// The bytes of answers that wait in this process because the client does not read.
    var unsentBytes: Int { (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }
}
