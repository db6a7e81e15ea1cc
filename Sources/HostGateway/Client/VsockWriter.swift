// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// Writes to a channel in pieces of at most ``Limits/vsockWriteBytes``. Use it only on the channel's event loop.
///
/// A channel joins all that waits into one system call, so it gets a piece only after it has written the one before.
final class VsockWriter {
    private let channel: any Channel
    private var waiting = CircularBuffer<ByteBuffer>()
    private var isWriting = false
    /// The bytes that the channel has not been given yet.
    private(set) var waitingBytes = 0

    init(_ channel: any Channel) {
        self.channel = channel
    }

    func write(_ bytes: ByteBuffer) {
        var rest = bytes
        waitingBytes += rest.readableBytes
        while let piece = rest.readSlice(length: Limits.vsockWriteBytes) { waiting.append(piece) }
        if rest.readableBytes > 0 { waiting.append(rest) }
        writeNext()
    }

    private func writeNext() {
        guard !isWriting, let piece = waiting.popFirst() else { return }
        waitingBytes -= piece.readableBytes
        isWriting = true
        let written = channel.eventLoop.makePromise(of: Void.self)
        // A write fails only with its channel, and the link then drops this writer.
        written.futureResult.assumeIsolated().whenSuccess {
            self.isWriting = false
            self.writeNext()
        }
        channel.pipeline.syncOperations.writeAndFlush(NIOAny(piece), promise: written)
    }
}
