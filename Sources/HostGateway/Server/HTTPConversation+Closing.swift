// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore

/// Closing a connection so that the last answer still reaches the client, if the client reads it.
extension HTTPConversation {
    /// How long and how many bytes a refused client can still send before the connection is closed.
    static let lingerTime = TimeAmount.seconds(2)
    static let lingerBytes = 4 * 1024 * 1024
    /// How long an idle connection stays open when the server stops, because a request may be on its way.
    private static let farewellTime = TimeAmount.milliseconds(250)

    /// Closes the sending side and keeps reading for a while. Closing with unread bytes would reset the connection, and
    /// the client might never see its answer.
    func linger(_ context: ChannelHandlerContext) {
        isDone = true
        closeOnceSent(context, .output)
        resumeReading(context)
        closeLater(context)
    }

    /// Closes the connection of a client that sends no more, after its last answer.
    func closeAfterAnswers(_ context: ChannelHandlerContext) {
        isDone = true
        closeOnceSent(context, .all)
        closeLater(context)
    }

    /// Waits until the kernel has all answers, because NIO drops them when the second side closes.
    private func closeOnceSent(_ context: ChannelHandlerContext, _ mode: CloseMode) {
        context.flush()
        guard context.channel.unsentBytes > 0 else { return context.close(mode: mode, promise: nil) }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer())).assumeIsolated().whenComplete { _ in
            context.close(mode: mode, promise: nil)
        }
    }

    /// Closes the connection if the client does not. To read its answers, it has the time limit of a request: the
    /// kernel holds megabytes, so a client that reads slowly looks like one that does not read.
    private func closeLater(_ context: ChannelHandlerContext) {
        guard context.channel.isActive else { return }
        timer?.cancel()
        let wasSending = context.channel.unsentBytes > 0
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.lingerTime) {
            let isOverdue = self.lastActive + self.gateway.conventions.timeout <= .now()
            if wasSending, !isOverdue { self.closeLater(context) } else { context.close(promise: nil) }
        }
    }

    /// A request that is already on its way is still answered, as the last one.
    func closeSoon(_ context: ChannelHandlerContext) {
        timer?.cancel()
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.farewellTime) {
            guard !self.isDone else { return }
            guard self.exchange == nil else { return self.armTimer(context) }
            if context.channel.unsentBytes > 0 { self.linger(context) } else { self.close(context) }
        }
    }

    func close(_ context: ChannelHandlerContext) {
        isDone = true
        context.close(promise: nil)
    }
}

// MARK: Time limits

extension HTTPConversation {
    /// One timer for each connection instead of each request. When it fires, it checks the deadline and is set again if
    /// needed.
    func armTimer(_ context: ChannelHandlerContext) {
        let due = exchange?.deadline ?? (lastActive + idleTime)
        timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: due) {
            self.look(context)
        }
    }

    /// A refused client has less time.
    private var idleTime: TimeAmount { place == .served ? gateway.conventions.timeout : Self.lingerTime }

    private func look(_ context: ChannelHandlerContext) {
        guard !isDone else { return }
        if let exchange {
            guard exchange.deadline <= .now() else { return armTimer(context) }
            return finish(context, .failure(exchange.isComplete ? Refusal.notAnswered : .notComplete), closes: true)
        }
        // Between requests: bytes of an unfinished head do not count as activity.
        guard lastActive + idleTime <= .now() else { return armTimer(context) }
        close(context)
    }
}
