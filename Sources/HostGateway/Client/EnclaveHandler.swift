// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import NIOCore
import Protocol
import Settings

/// The channel handler of an ``EnclaveLink``: checks the user of the listening process, does the handshake, and passes
/// answers on.
final class EnclaveHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The limit for frames from the enclave: that of the largest allowed `MAX_BODY_BYTES`, whatever its value. It is
    /// above ``Limits/replyBytes``.
    static let frameLimit = Limits.frameBytes(bodyBytes: Limits.largestBodyBytes)
    /// How often deadlines are checked. There is one timer for all calls, because a timer for each would outlive its
    /// call.
    private static let tick = TimeAmount.milliseconds(50)

    private let link: EnclaveLink
    private let address: EnclaveAddress
    /// Applies only to an enclave on this machine.
    private let expectedUser: UInt32
    private let ready: EventLoopPromise<Void>
    private var isGreeted = false
    private var splitter = FrameSplitter(limit: EnclaveHandler.frameLimit)
    private var ticks: RepeatedTask?

    init(link: EnclaveLink, address: EnclaveAddress, expectedUser: UInt32, ready: EventLoopPromise<Void>) {
        self.link = link
        self.address = address
        self.expectedUser = expectedUser
        self.ready = ready
    }

    func channelActive(context: ChannelHandlerContext) {
        if address.isVsock {
            greet(context)
        } else {
            let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
            peerUser(of: context.channel).whenComplete { [expectedUser] result in
                let (handler, context) = bound.value
                guard case .success(let peer) = result else { return handler.fail(context, .other) }
                guard peer.uid == expectedUser else {
                    return handler.fail(context, .wrongOwner(uid: peer.uid, expected: expectedUser))
                }
                handler.greet(context)
            }
        }
        let timeout = TimeAmount.milliseconds(Int64(Limits.handshakeMilliseconds))
        context.eventLoop.assumeIsolated().scheduleTask(in: timeout) {
            if !self.isGreeted { self.fail(context, .noGreeting) }
        }
    }

    private func peerUser(of channel: any Channel) -> EventLoopFuture<renclave_peer> {
        guard let provider = channel as? any SocketOptionProvider else {
            return channel.eventLoop.makeFailedFuture(EnclaveConnectError.other)
        }
        // SO_PEERCRED fills exactly this struct of three 32-bit numbers.
        return provider.unsafeGetSocketOption(level: .socket, name: .init(rawValue: 17))
    }

    private func greet(_ context: ChannelHandlerContext) {
        guard let frame = try? Message.hello(Hello(spoken: Version.spoken)).frame() else { return }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: frame)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        splitter.append(unwrapInboundIn(data))
        link.answers.collect { takeFrames(context) }
    }

    private func takeFrames(_ context: ChannelHandlerContext) {
        do throws(FrameError) {
            while let frame = try splitter.next() {
                switch frame.message {
                case .welcome(let welcome) where !isGreeted:
                    welcomed(context, welcome)
                case .reply(let identifier, let payload) where isGreeted:
                    try link.deliver(payload, frame.secrets, to: identifier)
                default:
                    throw .malformed
                }
            }
        } catch {
            fail(context, .noGreeting)
        }
    }

    private func welcomed(_ context: ChannelHandlerContext, _ welcome: Welcome) {
        guard Version.spoken.contains(welcome.version), welcome.oldest <= welcome.newest else {
            let spoken = min(welcome.oldest, welcome.newest)...max(welcome.oldest, welcome.newest)
            return fail(context, .noCommonVersion(enclave: spoken))
        }
        isGreeted = true
        link.didConnect(context.channel, to: address, welcome: welcome)
        ticks = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.tick, delay: Self.tick) { [link] _ in
            link.expire()
        }
        ready.succeed()
    }

    private func fail(_ context: ChannelHandlerContext, _ error: EnclaveConnectError) {
        if !isGreeted { ready.fail(error) }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        ticks?.cancel()
        if isGreeted {
            link.didDisconnect()
        } else {
            ready.fail(EnclaveConnectError.noGreeting)
        }
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}
