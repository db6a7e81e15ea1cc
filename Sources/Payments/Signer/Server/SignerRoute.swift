// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOHTTP1
import NodeAccess
import Protocol
import SignerAPI
import URLText

/// What a request asks for.
struct SignerRoute: Sendable {
    let call: SignerCall
    /// From its path; empty if the call has none.
    let parameter: String
    /// From the queries of `GET payments`, `GET events` and `GET sweeps/ID`.
    let payments: PaymentSelection
    let events: EventSelection
    let sweeps: SweepSelection
    /// For the calls about deposits, which read it themselves.
    let query: Substring
    /// Whether the client has the role of a backend.
    let mayPay: Bool
    let method: Call.Method
    /// Whether strangers can ask for it.
    let isOpen: Bool

    /// Judges the head of a request, before any of its body is kept.
    init(_ head: HTTPRequestHead, access: SignerAccess) throws(RequestError) {
        guard !head.headers.contains(name: "Origin") else {
            throw RequestError(.badOrigin, message: "Web pages are not allowed to call the signer.")
        }
        let (fullPath, given) = (head.uri.prefix { $0 != "?" }, Call.Method(rawValue: head.method.rawValue))
        let isProbe = SignerCall.find(fullPath, method: given).map { $0.call.declaration.roles == nil } == true
        let (pass, path) = isProbe ? (pass: .role(.read), path: fullPath) : try access.admit(head, to: fullPath)
        guard let (call, parameter) = SignerCall.find(path, method: given) else {
            throw RequestError(
                .notFound, message: "There is no such path.",
                hint: "GET openapi.json lists the paths, and JSON-RPC requests go to the signer's URL itself")
        }
        let (declaration, query) = (call.declaration, head.uri.drop { $0 != "?" }.dropFirst())
        self.call = call
        self.parameter = call == .signBytes ? String(parameter) : try parameter.withoutPercents()
        payments = try PaymentSelection(query: call == .list ? query : "", percentDecoded: \.percentDecoded)
        events = try EventSelection(query: call == .events ? query : "")
        sweeps = try SweepSelection(query: call == .sweepProgress ? query : "")
        self.query = query
        mayPay = pass.mayPay
        method = declaration.method
        isOpen = declaration.roles == nil
        guard given == method || head.method == .HEAD && isOpen else {
            throw RequestError(.methodNotAllowed, message: "This path only accepts \(method.rawValue) requests.")
        }
        try pass.requirePermission(for: call)
        try UnreadOptions.refuse(query: query, headers: head.headers, on: call)
    }
}

extension SignerCall {
    /// Whether a signer with a screening program serves it. Such a call signs only through the engine, if at all.
    var isServedWithScreening: Bool {
        switch self {
        case .upcheck, .healthcheck, .ready, .metrics, .budgets, .balances, .events, .openAPI, .publicKeys: true
        case .pay, .list, .show, .cancel, .check, .announce, .sweep, .sweepProgress, .confirm, .recover: true
        case .cancelList, .removeRows, .deposit: true
        case .wallet(.address), .wallet(.account), .wallet(.create): true
        // `EthereumMethods` refuses each method that returns a signature.
        case .rpc: true
        default: false
        }
    }
}

extension Substring {
    /// A step of a path, as RFC 3986 encodes it.
    fileprivate func withoutPercents() throws(RequestError) -> String {
        guard let text = percentDecoded else {
            throw RequestError(.badEncoding, message: "The ID in the path is not valid percent-encoded UTF-8.")
        }
        return text
    }
}
