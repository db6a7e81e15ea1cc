// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// Splits the bytes from the enclave into complete messages.
struct FrameSplitter {
    /// A message, and the secret bytes that follow it.
    struct Frame {
        let message: Message
        let secrets: ByteBuffer
    }

    private let limit: Int
    private var buffer = ByteBuffer()

    /// - Parameter limit: the maximum number of bytes after a frame's length field.
    init(limit: Int) {
        self.limit = limit
    }

    /// Adds received bytes.
    mutating func append(_ bytes: ByteBuffer) {
        if buffer.readableBytes == 0 {
            buffer = bytes
        } else {
            // Otherwise bytes that were already read would accumulate while the last frame is always incomplete.
            if buffer.readerIndex > buffer.readableBytes { buffer.discardReadBytes() }
            buffer.writeImmutableBuffer(bytes)
        }
    }

    /// The next complete message; `nil` if there is none yet.
    ///
    /// - Throws: ``FrameError`` if the bytes are invalid; the connection must then be closed.
    mutating func next() throws(FrameError) -> Frame? {
        guard let length: UInt32 = buffer.getInteger(at: buffer.readerIndex) else { return nil }
        guard length <= limit else { throw .tooLarge }
        guard let plain: UInt32 = buffer.getInteger(at: buffer.readerIndex + 4, endianness: .little) else { return nil }
        let header = try FrameHeader(length: length, plain: plain, limit: limit)
        guard buffer.readableBytes >= header.frameCount else { return nil }
        buffer.moveReaderIndex(forwardBy: FrameHeader.byteCount)
        guard let encoded = buffer.readBytes(length: header.plainCount),
            let secrets = buffer.readSlice(length: header.secretCount)
        else { throw .malformed }
        // Releases an empty buffer, so that the channel can reuse it.
        if buffer.readableBytes == 0 { buffer = ByteBuffer() }
        let message = try Message(plain: encoded, secretCount: header.secretCount)
        return Frame(message: message, secrets: secrets)
    }
}
