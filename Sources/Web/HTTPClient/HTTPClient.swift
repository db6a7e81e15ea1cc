// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOSSL
import Synchronization

/// The caller had no room for the answer.
package struct NoRoomForAnswer: Error {}

/// Makes requests of HTTP/1.1, and keeps connections open between them. It never follows a redirect, repeats a request
/// or uses a proxy (`docs/architecture.md#in-the-gateway`).
package final class HTTPClient: Sendable {
    private struct IdleConnection {
        let origin: HTTPOrigin
        let channel: any Channel
        /// With which it was made.
        let tls: NIOSSLContext?
        let since = ContinuousClock.now

        var isUsable: Bool { channel.isActive && ContinuousClock.now < since + HTTPClient.longestIdleTime }
    }

    private static let mostIdleConnections = 64
    /// Shorter than servers wait, so that none closes a connection while a request is on its way.
    private static let longestIdleTime = Duration.seconds(4)

    private let group: any EventLoopGroup
    private let connectTimeout: TimeAmount
    private let bodyLimit: Int
    /// The oldest first.
    private let idle = Mutex<[IdleConnection]>([])
    /// Making a context reads all authorities, so the last one is kept.
    private let lastContext = Mutex<(configuration: TLSConfiguration, context: NIOSSLContext)?>(nil)

    /// - Parameter bodyLimit: the longest answer, in bytes.
    package init(
        on group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton, connectTimeout: Duration, bodyLimit: Int
    ) {
        self.group = group
        self.connectTimeout = TimeAmount(connectTimeout)
        self.bodyLimit = bodyLimit
    }

    deinit { closeIdleConnections() }

    /// Call this before the client's event loops end.
    package func closeIdleConnections() {
        for connection in idle.withLock({ exchange(&$0, with: []) }) { connection.channel.close(promise: nil) }
    }

    /// Sends a request, and waits for its answer until the task is cancelled.
    ///
    /// - Parameters:
    ///   - tls: for an encrypted origin; nil for the system's authorities.
    ///   - limit: after this time, it throws ``TimeLimitExceeded``.
    ///   - hasRoom: gets the length that the answer will at least have, before those bytes are kept. After false, it
    ///     throws ``NoRoomForAnswer``.
    package func send(
        _ request: JSONRequest, to origin: HTTPOrigin, tls: TLSConfiguration? = nil, within limit: Duration? = nil,
        hasRoom: (@Sendable (Int) -> Bool)? = nil
    ) async throws -> HTTPReply {
        try Task.checkCancellation()
        let context = origin.isEncrypted ? try context(for: tls ?? .makeClientConfiguration()) : nil
        let connection =
            takeIdle(to: origin, context).map { $0.eventLoop.makeSucceededFuture($0) }
            ?? connect(to: origin, context, trustsSystem: tls == nil || tls?.trustRoots == .default)
        let outcome = connection.eventLoop.makePromise(of: ReplyCollector.Outcome.self)
        let exchange = ReplyCollector.Exchange(
            head: request.head(for: origin), body: request.body ?? [], outcome: outcome, hasRoom: hasRoom,
            needsOnlyHead: request.needsOnlyHead)
        connection.whenComplete { Self.begin(exchange, on: $0) }
        let timer = limit.map {
            connection.eventLoop.scheduleTask(in: TimeAmount($0)) { outcome.fail(TimeLimitExceeded()) }
        }
        defer { timer?.cancel() }
        let done = try await withTaskCancellationHandler {
            try await outcome.futureResult.get()
        } onCancel: {
            outcome.fail(CancellationError())
        }
        if let channel = done.connection { keep(IdleConnection(origin: origin, channel: channel, tls: context)) }
        return done.reply
    }

    private static func begin(_ exchange: ReplyCollector.Exchange, on connection: Result<any Channel, any Error>) {
        switch connection {
        case .failure(ChannelError.connectTimeout):
            exchange.outcome.fail(HTTPClientError.connectTimeout)
        case .failure(let error):
            exchange.outcome.fail(error)
        case .success(let channel):
            // If the task was cancelled during the connect, this closes before anything is written.
            exchange.outcome.futureResult.whenFailure { _ in channel.close(promise: nil) }
            channel.writeAndFlush(exchange).whenFailure { _ in exchange.outcome.fail(HTTPClientError.closed) }
        }
    }

    // MARK: Connections

    private func connect(
        to origin: HTTPOrigin, _ context: NIOSSLContext?, trustsSystem: Bool
    ) -> EventLoopFuture<any Channel> {
        let port = Int(origin.port)
        // Without a name, NIOSSL compares the certificate with the address of the connection.
        let name = (try? SocketAddress(ipAddress: origin.host, port: port)) == nil ? origin.host : nil
        let bootstrap = ClientBootstrap(group: group.any()).connectTimeout(connectTimeout).channelInitializer {
            [bodyLimit] channel in
            channel.eventLoop.makeCompletedFuture {
                let pipeline = channel.pipeline.syncOperations
                if let context { try pipeline.addHandler(Self.handler(context, for: name, trustsSystem: trustsSystem)) }
                try pipeline.addHTTPClientHandlers()
                try pipeline.addHandler(ReplyCollector(bodyLimit: bodyLimit))
            }
        }
        guard let address = try? SocketAddress(ipAddress: origin.address, port: port) else {
            return bootstrap.connect(host: origin.address, port: port)
        }
        return bootstrap.connect(to: address)
    }

    /// A private authority can vouch for a named server with a certificate for its address, but a public one can't.
    private static func handler(
        _ context: NIOSSLContext, for name: String?, trustsSystem: Bool
    ) throws -> NIOSSLClientHandler {
        guard let name, trustsSystem else { return try NIOSSLClientHandler(context: context, serverHostname: name) }
        return try ._makeSSLClientHandler(context: context, serverHostname: name) { certificate, channel in
            CertificateNames(besideAddressesIn: certificate)?.contains(name) == false
                ? channel.eventLoop.makeFailedFuture(NIOSSLExtraError.failedToValidateHostname)
                : channel.eventLoop.makeSucceededVoidFuture()
        }
    }

    private func context(for configuration: TLSConfiguration) throws -> NIOSSLContext {
        var configuration = configuration
        // A server that does not answer the goodbye must not delay the end of this process.
        configuration.shutdownTimeout = .milliseconds(100)
        return try lastContext.withLock { last in
            if let last, last.configuration.bestEffortEquals(configuration) { return last.context }
            let context = try NIOSSLContext(configuration: SystemAuthorities.added(to: configuration))
            last = (configuration, context)
            return context
        }
    }

    /// Work that runs on an event loop gets a connection of that loop, so that no other thread must wake.
    private func takeIdle(to origin: HTTPOrigin, _ context: NIOSSLContext?) -> (any Channel)? {
        let loop = MultiThreadedEventLoopGroup.currentEventLoop
        return idle.withLock { idle in
            idle.lastIndex {
                $0.origin == origin && $0.tls === context && (loop == nil || $0.channel.eventLoop === loop)
                    && $0.isUsable
            }
            .map { idle.remove(at: $0).channel }
        }
    }

    private func keep(_ connection: IdleConnection) {
        idle.withLock { idle in
            while let oldest = idle.first, !oldest.isUsable || idle.count >= Self.mostIdleConnections {
                idle.removeFirst().channel.close(promise: nil)
            }
            idle.append(connection)
        }
    }
}
