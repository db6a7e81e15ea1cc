// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import NIOEmbedded
import NIOHTTP1

@testable import HostGateway

extension PlainRequest {
    /// Whether NIO's decoder finds this request in the bytes, and nothing else. It gets them twice, to show that the
    /// next request would begin at the same place. `FuzzPlainRequest` links to this file.
    func isWhatTheDecoderReads(in bytes: ByteBuffer) throws -> Bool {
        let channel = EmbeddedChannel(handler: ByteToMessageHandler(HTTPRequestDecoder()))
        defer { _ = try? channel.finish() }
        func next() throws -> HTTPServerRequestPart? { try channel.readInbound() }
        return try (0..<2).allSatisfy { _ in
            try channel.writeInbound(bytes)
            guard case .head(let other) = try next(), other.version == .http1_1, other.isKeepAlive,
                other.method.rawValue == head.method.rawValue, other.uri == head.target,
                ClientHead.Fields(other.headers) == head.fields
            else { return false }
            return try (body.readableBytes == 0 || next() == .body(body)) && next() == .end(nil) && next() == nil
        }
    }
}
