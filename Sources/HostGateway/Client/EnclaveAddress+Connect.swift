// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOPosix
import Protocol
import Settings

extension EnclaveAddress {
    /// Connects, and waits until the channel's handler is ready.
    ///
    /// - Parameter handler: creates the handler, which must complete the promise.
    /// - Returns: the channel; closing it ends the connection.
    func connect(
        on eventLoop: any EventLoop,
        handler: @escaping @Sendable (_ ready: EventLoopPromise<Void>) -> any ChannelHandler
    ) async throws(EnclaveConnectError) -> any Channel {
        let ready = eventLoop.makePromise(of: Void.self)
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(.milliseconds(Int64(Limits.handshakeMilliseconds)))
            .channelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 32 * 1024))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    if case .monitor(_, let port) = self {
                        try channel.pipeline.syncOperations.addHandler(MonitorHandler(port: port, ready: ready))
                    }
                    try channel.pipeline.syncOperations.addHandler(handler(ready))
                }
            }
        do {
            let channel = try await connect(bootstrap).get()
            try await ready.futureResult.get()
            return channel
        } catch {
            ready.fail(error)
            if isVsock, case ChannelError.connectTimeout = error { throw .noMachine }
            throw EnclaveConnectError(error)
        }
    }

    private func connect(_ bootstrap: ClientBootstrap) -> EventLoopFuture<any Channel> {
        switch self {
        case .unix(let path), .monitor(let path, _):
            bootstrap.connect(unixDomainSocketPath: path)
        case .vsock(let context, let port):
            bootstrap.connect(to: VsockAddress(cid: .init(rawValue: context), port: .init(rawValue: port)))
        case .port(let port):
            bootstrap.connect(to: VsockAddress(cid: .host, port: .init(rawValue: port)))
        }
    }
}

extension Channel {
    /// Waits until the connection ends. Cancelling the task ends it.
    func closed() async {
        await withTaskCancellationHandler {
            try? await closeFuture.get()
        } onCancel: {
            close(promise: nil)
        }
    }
}
