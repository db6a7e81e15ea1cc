// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import NIOHTTP1
import Protocol
import SecretMemory

/// What a request asks for.
enum SignerRoute: Sendable {
    case rpc
    case payments(PaymentRoute)
    case wallet(WalletRequest.Call)
    case signBatch
    case publicKeys
    case signBytes(key: String)
    case upcheck
    case healthcheck
    case ready
    case metrics
    case budgets
    case balances
    case events(EventSelection)
    case openAPI

    private static let signPrefix = "/api/v1/eth1/sign/"

    /// Judges the head of a request, before any of its body is kept.
    ///
    /// - Parameter token: nil if none is needed.
    init(_ head: HTTPRequestHead, token: String?) throws(RequestError) {
        guard !head.headers.contains(name: "Origin") else {
            throw RequestError(.badOrigin, message: "Web pages are not allowed to call the signer.")
        }
        var path = head.uri.prefix { $0 != "?" }
        // Probes know no token, and these responses tell nothing about wallets.
        if Self.named(path)?.isOpen != true {
            if let token { path = try Self.path(path, below: token) } else { try Self.requireLoopback(head) }
        }
        let query = head.uri.drop { $0 != "?" }.dropFirst()
        let payments = try PaymentRoute(path, query: query, method: head.method).map(SignerRoute.payments)
        let events = path == "/events" ? SignerRoute.events(try EventSelection(query: query)) : nil
        guard let route = payments ?? events ?? Self.named(path) else {
            throw RequestError(
                .notFound, message: "There is no such path.", hint: "send JSON-RPC requests to the signer's URL")
        }
        guard head.method == route.method || head.method == .HEAD && route.isOpen else {
            throw RequestError(.methodNotAllowed, message: "This path only accepts \(route.method.rawValue) requests.")
        }
        try UnreadOptions.refuse(query: query, headers: head.headers, on: route)
        self = route
    }

    var method: HTTPMethod {
        switch self {
        case .payments(let route): route.method
        case .rpc, .wallet, .signBatch, .signBytes: .POST
        case .publicKeys, .upcheck, .healthcheck, .ready, .metrics, .budgets, .balances, .events, .openAPI: .GET
        }
    }

    /// Whether strangers can ask for it.
    var isOpen: Bool {
        switch self {
        case .upcheck, .healthcheck, .ready: true
        case .rpc, .payments, .wallet, .signBatch, .publicKeys, .signBytes, .metrics, .budgets, .balances, .events,
            .openAPI:
            false
        }
    }

    /// Whether a signer with a screening program serves it. Such a route signs only through the engine, if at all.
    var isServedWithScreening: Bool {
        switch self {
        case .upcheck, .healthcheck, .ready, .metrics, .budgets, .balances, .events, .openAPI, .publicKeys: true
        case .wallet(.address), .wallet(.account), .wallet(.create), .payments: true
        // `EthereumMethods` refuses each method that returns a signature.
        case .rpc: true
        default: false
        }
    }

    private static func named(_ path: Substring) -> SignerRoute? {
        switch path {
        case "", "/": .rpc
        case "/upcheck": .upcheck
        case "/healthcheck": .healthcheck
        case "/ready": .ready
        case "/metrics": .metrics
        case "/budgets": .budgets
        case "/balances": .balances
        case "/openapi.json": .openAPI
        // It would give the addresses of wallets that the signer does not serve.
        case WalletRequest.Call.namedAddress.declaration.path[...]: nil
        case "/api/v1/eth1/publicKeys": .publicKeys
        case SignBatch.call.path[...]: .signBatch
        case _ where path.hasPrefix(signPrefix): .signBytes(key: String(path.dropFirst(signPrefix.count)))
        default: WalletRequest.Call.allCases.first { $0.declaration.path == path }.map(SignerRoute.wallet)
        }
    }

    /// What follows the token. A client that adds a path to a URL with a slash at its end writes two slashes.
    private static func path(_ path: Substring, below token: String) throws(RequestError) -> Substring {
        let step = path.dropFirst().prefix { $0 != "/" }
        let (given, own) = (Array(step.utf8), Array(token.utf8))
        guard given.count == own.count, ConstantTime.equal(given.span, own.span) else {
            throw RequestError(
                .badToken, message: "The path does not begin with the signer's token.",
                hint: "use the full URL that renclave signer printed")
        }
        let rest = path[step.endIndex...]
        return rest.hasPrefix("//") ? rest.dropFirst() : rest
    }

    /// A web page can reach loopback under a name of its own, and its `GET` has no `Origin`.
    private static func requireLoopback(_ head: HTTPRequestHead) throws(RequestError) {
        guard let host = head.headers.first(name: "Host"), GatewayAddress("http://\(host)")?.isLoopback != true else {
            return
        }
        throw RequestError(
            .badOrigin,
            message:
                "Without a token, the signer only accepts requests addressed to a loopback host, such as localhost.")
    }
}
