// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL
import HummingbirdCore
import Logging
import NIOCore

/// A connection of Hummingbird's server that answers requests on its own event loop.
///
/// Hummingbird's own HTTP/1 channel passes each request to a task on another thread. Together with the call to the
/// enclave, that makes four changes of thread, which cost more than everything else (`docs/performance.md`).
struct GatewayChannel: ServerChildChannel {
    /// The value that the server keeps for the connection.
    struct Connection: ServerChildChannelValue {
        let channel: any Channel
    }

    let gateway: GatewayContext

    private static let reads = AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 2048, maximum: 16 * 1024)

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Connection> {
        channel.eventLoop.makeCompletedFuture {
            let place = gateway.connections.enter()
            channel.closeFuture.whenComplete { [connections = gateway.connections] _ in connections.leave() }
            // One small read at a time, because the bytes stay in memory until the request is answered.
            let options = channel.syncOptions
            try options?.setOption(.maxMessagesPerRead, value: 1)
            try options?.setOption(.recvAllocator, value: Self.reads)
            let conversation = HTTPConversation(gateway: gateway, on: channel.eventLoop, place: place)
            let reader = RequestReader(conversation: conversation, budget: gateway.bodyBudget)
            let pipeline = channel.pipeline.syncOperations
            if let tls = gateway.lock?.tlsContext { try pipeline.addHandler(NIOSSLServerHandler(context: tls)) }
            try pipeline.addHandler(reader)
            try pipeline.addHandler(conversation)
            return Connection(channel: channel)
        }
    }

    /// Returns when the connection closes. Cancelling the task closes the connection.
    func handle(value: Connection, logger: Logger) async {
        await withTaskCancellationHandler {
            try? await value.channel.closeFuture.get()
        } onCancel: {
            value.channel.close(promise: nil)
        }
    }
}

extension Channel {
    /// The bytes of answers that wait in this process because the client does not read.
    var unsentBytes: Int { (try? syncOptions?.getOption(.bufferedWritableBytes)) ?? 0 }
}
