// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import NIOHTTP1
import Protocol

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
    init(_ head: HTTPRequestHead, access: SignerAccess) throws(RequestError) {
        guard !head.headers.contains(name: "Origin") else {
            throw RequestError(.badOrigin, message: "Web pages are not allowed to call the signer.")
        }
        let fullPath = head.uri.prefix { $0 != "?" }
        // Probes know no token, and these responses tell nothing about wallets.
        let isOpen = Self.named(fullPath)?.isOpen == true
        let (pass, path) = isOpen ? (pass: .role(.read), path: fullPath) : try access.admit(head, to: fullPath)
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
        try pass.requirePermission(for: route)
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
}
