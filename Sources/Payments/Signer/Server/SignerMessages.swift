// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LocalServer
import NIOCore
import NIOHTTP1
import Session
import SignerAPI

typealias SignerRequest = Request<SignerHead>
typealias SignerResponse = Response

/// What the head of a request asks for.
struct SignerHead: Route {
    let route: SignerRoute
    let key: IdempotencyKey?

    init(_ head: HTTPRequestHead, access: SignerAccess) throws(RequestError) {
        route = try SignerRoute(head, access: access)
        key = route.method == .post ? try IdempotencyKey(in: head.headers) : nil
    }

    var isOpen: Bool { route.isOpen }

    /// Refuses a request of which the route would drop a part that could decide a payment.
    func requireHonored(with body: [UInt8]) throws(RequestError) {
        try key?.requireHonored(on: route.call, body: body)
        if route.call == .cancel { try UnreadOptions.refuse(unreadBody: body) }
        if case .deposit(let call) = route.call, call.isDecision { try UnreadOptions.refuse(unreadBody: body) }
    }
}

extension Response {
    init(_ json: WrittenJSON, status: Int = 200, fields: HTTPHeaders = [:]) {
        var fields = fields
        fields.replaceOrAdd(name: "Cache-Control", value: "no-store")
        self.init(json.bytes, mediaType: "application/json", status: status, fields: fields)
    }

    init(text: String, status: Int = 200) {
        self.init(Array(text.utf8), mediaType: "text/plain; charset=utf-8", status: status)
    }

    /// A refusal in the form of the REST API.
    init(_ error: SignerError) {
        self.init(error.body, status: error.status, fields: error.slowDown?.fields ?? [:])
    }
}

/// The signer, as its listener sees it.
struct SignerResponder: Responder {
    /// 2 MiB of blobs take a little over 4 MiB in hexadecimal digits.
    static let bodyLimit = 8 << 20

    let signer: Signer

    func route(for head: HTTPRequestHead) throws(RequestError) -> SignerHead {
        try SignerHead(head, access: signer.credentials.access)
    }

    func answer(_ request: SignerRequest) async -> Response { await signer.answer(request) }
    func refusal(_ cause: RequestError, on head: SignerHead?) -> Response { signer.refusal(cause, on: head?.route) }
}

extension ListenAddress {
    /// - Returns: also the URL without its path.
    func listen<Handler: Responder>(
        for handler: Handler, with credentials: SignerCredentials
    ) async throws -> (Listener<Handler>, url: String) {
        do {
            let certificate = credentials.certificate
            let listener = try await Listener(handler, on: socket, tls: { certificate?.current.context })
            return (listener, "\(certificate == nil ? "http" : "https")://\(host):\(listener.port)")
        } catch let error as IOError {
            let text = "\(host):\(socket.port ?? 0)"
            throw CommandFailure.system("The signer cannot listen on \(text) (--listen)", error.errnoCode)
        }
    }
}

extension SlowDown {
    /// For the signer's response.
    var fields: HTTPHeaders { retryAfter.map { ["Retry-After": $0] } ?? [:] }
}
