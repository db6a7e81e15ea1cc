// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import NIOHTTP1

/// What a server in the tool answers: the signer, or the console.
package protocol Responder: Sendable {
    associatedtype Route: LocalServer.Route

    /// The longest body, in bytes.
    static var bodyLimit: Int { get }

    /// Judges the head of a request, before any of its body is kept.
    func route(for head: HTTPRequestHead) throws(RequestError) -> Route

    /// The answer to a whole request.
    func answer(_ request: Request<Route>) async -> Response

    /// The answer to a request that was not read to its end.
    ///
    /// - Parameter route: nil if its head was refused.
    func refusal(_ cause: RequestError, on route: Route?) -> Response
}

/// What a request asks for.
package protocol Route: Sendable {
    /// Whether strangers can ask for it. Then it takes no body, and its connection is closed after the answer.
    var isOpen: Bool { get }
}

/// A whole request whose head was accepted.
package struct Request<Route: Sendable>: Sendable {
    /// The sender.
    package typealias Client = Requester

    package let route: Route
    package let body: [UInt8]
    package let client: Client
}

/// A whole answer.
package struct Response: Sendable {
    private let status: Int
    private let mediaType: String
    private let fields: HTTPHeaders
    let body: [UInt8]
    /// Lives until the body is written, such as its share of a budget of memory.
    package var reservation: (any Sendable)?

    /// - Parameter fields: further header fields.
    package init(_ body: [UInt8], mediaType: String, status: Int = 200, fields: HTTPHeaders = [:]) {
        self.status = status
        self.mediaType = mediaType
        self.fields = fields
        self.body = body
    }

    func head(keepAlive: Bool) -> HTTPResponseHead {
        var headers: HTTPHeaders = ["Content-Type": mediaType, "Content-Length": "\(body.count)"]
        headers.add(contentsOf: fields)
        if !keepAlive { headers.add(name: "Connection", value: "close") }
        return HTTPResponseHead(version: .http1_1, status: HTTPResponseStatus(statusCode: status), headers: headers)
    }
}
