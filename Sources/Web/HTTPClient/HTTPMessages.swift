// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import NIOCore
package import NIOHTTP1

/// Where a request goes.
package struct HTTPOrigin: Hashable, Sendable {
    /// The name or address that the server's certificate must have. IPv6 has no brackets.
    let host: String
    /// The name or address to connect to.
    let address: String
    let port: UInt16
    let isEncrypted: Bool

    /// - Parameter address: of the host, if it is already looked up.
    package init(host: String, address: String? = nil, port: UInt16, isEncrypted: Bool) {
        self.host = host
        self.address = address ?? host
        self.port = port
        self.isEncrypted = isEncrypted
    }

    /// For the `Host` header, which leaves out the scheme's usual port.
    var authority: String {
        let name = host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
        return port == (isEncrypted ? 443 : 80) ? name : "\(name):\(port)"
    }
}

/// A request that asks for JSON.
package struct JSONRequest: Sendable {
    /// The path and the query.
    let target: String
    /// JSON to post; nil for a `GET`.
    let body: [UInt8]?
    /// `Host`, `Content-Type` and `Content-Length` are added.
    package var headers: HTTPHeaders = ["Accept": "application/json"]
    /// Whether the status and the headers are enough, as for a webhook. A response whose body is too long, too slow or
    /// cut off is then returned without it.
    package var needsOnlyHead = false

    /// - Parameter body: JSON to post, which may be empty; nil for a `GET`.
    package init(_ target: String, posting body: [UInt8]? = nil) {
        self.target = target
        self.body = body
    }

    func head(for origin: HTTPOrigin) -> HTTPRequestHead {
        var head = HTTPRequestHead(version: .http1_1, method: body == nil ? .GET : .POST, uri: target, headers: headers)
        head.headers.add(name: "Host", value: origin.authority)
        guard let body else { return head }
        head.headers.add(name: "Content-Length", value: "\(body.count)")
        if !body.isEmpty { head.headers.add(name: "Content-Type", value: "application/json") }
        return head
    }
}

/// A whole answer, with any status.
package struct HTTPReply: Sendable {
    package let status: Int
    package let headers: HTTPHeaders
    package let body: [UInt8]
}

/// Why there is no reply. The errors of sockets, of TLS and of NIO's parser are thrown as they are.
package enum HTTPClientError: Error {
    case connectTimeout
    /// The connection ended before the answer did.
    case closed
    /// The answer is longer than the client's limit.
    case tooLong
    /// This machine has no certificate authorities, so it can trust no server.
    case noAuthorities

    /// Whether a connection that was open has ended before its response.
    package static func isReset(_ error: any Error) -> Bool {
        if case Self.closed = error { return true }
        return (error as? IOError).map { [ECONNRESET, EPIPE].contains($0.errnoCode) } ?? false
    }
}
