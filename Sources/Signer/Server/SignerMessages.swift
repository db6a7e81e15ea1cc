// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOHTTP1

/// A whole request whose head was accepted.
struct SignerRequest: Sendable {
    struct Client: Sendable {
        /// False once it has closed its connection.
        let isWaiting: @Sendable () -> Bool
    }

    let route: SignerRoute
    let body: [UInt8]
    let client: Client
}

struct SignerResponse: Sendable {
    let status: Int
    let mediaType: String
    let body: [UInt8]

    init(_ json: WrittenJSON, status: Int = 200) {
        self.status = status
        mediaType = "application/json"
        body = json.bytes
    }

    init(text: String, status: Int = 200) {
        self.status = status
        mediaType = "text/plain; charset=utf-8"
        body = Array(text.utf8)
    }

    /// A refusal in the form of the REST API.
    init(_ error: SignerError) {
        self.init(error.body, status: error.status)
    }

    func head(keepAlive: Bool) -> HTTPResponseHead {
        var headers: HTTPHeaders = ["Content-Type": mediaType, "Content-Length": "\(body.count)"]
        if !keepAlive { headers.add(name: "Connection", value: "close") }
        return HTTPResponseHead(version: .http1_1, status: HTTPResponseStatus(statusCode: status), headers: headers)
    }
}
