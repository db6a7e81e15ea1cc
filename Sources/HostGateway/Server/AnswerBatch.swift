// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import NIOCore
import StructuredLog

/// The answers that one event loop makes from one read of the enclave's socket.
///
/// They are all made and logged first, and then sent. So their log lines share a system call, and still no answer
/// leaves before its line.
final class AnswerBatch {
    /// An answer that is ready to be sent.
    struct Delivery {
        let conversation: HTTPConversation
        let context: ChannelHandlerContext
        let bytes: (first: ByteBuffer, rest: ByteBuffer?)
        /// Whether the connection ends with it.
        let isLast: Bool
    }

    var log: LogBatch
    private var waiting: [Delivery] = []
    private var isCollecting = false

    init(logger: Logger) {
        log = LogBatch(for: logger)
    }

    /// Holds answers back during some work, and sends them after it.
    func collect(during work: () -> Void) {
        isCollecting = true
        work()

        isCollecting = false
        log.write()
        // Sending can lead back here: it starts the client's next call, and if that cannot be written, NIO reads what
        // is left in the enclave's socket. So the answers leave the list first.
        for delivery in exchange(&waiting, with: []) { delivery.conversation.send(delivery) }
    }

    /// Sends an answer: at once, unless answers are being collected.
    func deliver(_ delivery: Delivery) {
        guard !isCollecting else { return waiting.append(delivery) }
        log.write()
        delivery.conversation.send(delivery)
    }
}
