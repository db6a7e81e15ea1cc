// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import NIOHTTP1

/// A short request in the one spelling of HTTP/1.1 that no two parsers read differently.
///
/// Reading it takes a fraction of the time that NIO's decoder needs. This type refuses nothing: whatever it does not
/// recognise goes to the decoder unchanged (`docs/decisions/0012-plain-requests.md`).
struct PlainRequest {
    /// Far below the decoder's limit for a head.
    private static let mostBytes = 2048
    private static let mostFields = 32

    let head: ClientHead
    let body: ByteBuffer

    /// nil unless the bytes are exactly one such request, with its whole body and nothing after it.
    init?(_ buffer: ByteBuffer) {
        guard buffer.readableBytes <= Self.mostBytes else { return nil }
        let bytes = buffer.readableBytesUInt8Span
        var cursor = Cursor()
        let isPost = cursor.skip("POST ", in: bytes)
        guard isPost || cursor.skip("GET ", in: bytes), let target = cursor.take(in: bytes, while: Self.isInTarget),
            bytes[target.lowerBound] == UInt8(ascii: "/"), cursor.skip(" HTTP/1.1\r\n", in: bytes)
        else { return nil }

        var fields = ClientHead.Fields()
        var count = 0
        while !cursor.skip("\r\n", in: bytes) {
            count += 1
            guard count <= Self.mostFields,
                let name = cursor.take(in: bytes, while: Self.isInName), cursor.skip(": ", in: bytes),
                let value = cursor.take(in: bytes, while: { (0x20...0x7E).contains($0) }),
                bytes[value.lowerBound] != 0x20, cursor.skip("\r\n", in: bytes),
                Self.isPlain(bytes.extracting(name), bytes.extracting(value), hasLength: fields.contentLength != nil)
            else { return nil }
            fields.add(bytes.extracting(name), bytes.extracting(value))
        }

        let length = bytes.count - cursor.offset
        guard length == fields.contentLength ?? 0,
            let body = buffer.getSlice(at: buffer.readerIndex + cursor.offset, length: length)
        else { return nil }
        head = ClientHead(isPost ? .POST : .GET, bytes.extracting(target).text, .http1_1, fields)
        self.body = body
    }

    /// Whether a field leaves no doubt where the request ends, and that the connection stays as it is.
    private static func isPlain(_ name: Span<UInt8>, _ value: Span<UInt8>, hasLength: Bool) -> Bool {
        if name.is("content-length") {
            return !hasLength && value.count <= 4 && value.indices.allSatisfy { value[$0] &- 0x30 < 10 }
        }
        if name.is("connection") { return value.is("keep-alive") }
        return !name.is("transfer-encoding") && !name.is("upgrade") && !name.is("proxy-connection")
    }

    private static func isInName(_ byte: UInt8) -> Bool {
        (byte | 0x20) &- 0x61 < 26 || byte &- 0x30 < 10 || byte == UInt8(ascii: "-")
    }

    private static func isInTarget(_ byte: UInt8) -> Bool {
        isInName(byte) || byte == UInt8(ascii: "/")
    }

    private struct Cursor {
        private(set) var offset = 0

        /// Moves past a text, if it comes next.
        @inline(__always) mutating func skip(_ text: StaticString, in bytes: Span<UInt8>) -> Bool {
            guard bytes.has(text, at: offset, by: ==) else { return false }
            offset += text.utf8CodeUnitCount
            return true
        }

        /// Moves past the bytes of one kind; nil if there are none.
        @inline(__always) mutating func take(in bytes: Span<UInt8>, while isWanted: (UInt8) -> Bool) -> Range<Int>? {
            let start = offset
            while offset < bytes.count, isWanted(bytes[offset]) { offset += 1 }
            return offset > start ? start..<offset : nil
        }
    }
}
