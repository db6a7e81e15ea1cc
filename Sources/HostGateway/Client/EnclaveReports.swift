// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import ServiceLifecycle
import Settings
import Synchronization

/// What an enclave in a virtual machine writes to its standard error, which nobody else sees: its log, and why it
/// ended. The enclave keeps the lines until a gateway connects.
final class EnclaveReports: Service {
    /// Longer lines are cut.
    static let mostBytes = 2048
    private static let retryInterval = Duration.milliseconds(200)

    private let address: EnclaveAddress?
    private let eventLoopGroup: any EventLoopGroup
    private let logger: Logger
    private let last = Mutex<String?>(nil)

    init(from address: EnclaveAddress, eventLoopGroup: any EventLoopGroup, logger: Logger) {
        self.address = address.log
        self.eventLoopGroup = eventLoopGroup
        self.logger = logger
    }

    /// The last line; nil if the enclave is on this machine, or has said nothing.
    var lastWords: String? { last.withLock { $0 } }

    func run() async {
        guard let address else {
            try? await gracefulShutdown()
            return
        }
        await cancelWhenGracefulShutdown { [self] in
            repeat {
                // The link to the enclave logs why a machine cannot be reached.
                let channel = try? await address.connect(on: eventLoopGroup.next()) { ready in
                    ReportHandler(ready: ready) { self.hear($0) }
                }
                await channel?.closed()
            } while (try? await Task.sleep(for: Self.retryInterval)) != nil
        }
    }

    private func hear(_ line: String) {
        last.withLock { $0 = line }
        logger.info("the enclave says", metadata: ["line": "\(line)"])
    }
}

/// Asks for the log, and splits what arrives into lines.
private final class ReportHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let ready: EventLoopPromise<Void>
    private let hear: @Sendable (String) -> Void
    private var line: [UInt8] = []

    init(ready: EventLoopPromise<Void>, hear: @escaping @Sendable (String) -> Void) {
        self.ready = ready
        self.hear = hear
    }

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: "\n")), promise: nil)
        ready.succeed()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        for byte in unwrapInboundIn(data).readableBytesView {
            if byte == UInt8(ascii: "\n") {
                finish()
            } else if line.count < EnclaveReports.mostBytes {
                line.append(byte)
            }
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        finish()
    }

    private func finish() {
        if !line.isEmpty { hear(String(decoding: line, as: UTF8.self)) }
        line = []
    }
}
