// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Contract
import NIOHTTP1
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// A path below `payments`.
enum PaymentRoute: Sendable {
    case submit
    case list(PaymentSelection)
    case show(String)
    case cancel(String)
    case check
    case confirm
    case recover

    /// nil for other paths. Only `POST` tells `check`, `confirm` and `recover` from ids.
    init?(_ path: Substring, query: Substring, method: HTTPMethod) throws(RequestError) {
        let steps = path.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        guard steps.first == "payments" else { return nil }
        switch Array(steps.dropFirst()) {
        case []: self = method == .POST ? .submit : .list(try PaymentSelection(query: query))
        case ["check"] where method == .POST: self = .check
        case ["confirm"] where method == .POST: self = .confirm
        case ["recover"] where method == .POST: self = .recover
        case let rest where rest.count == 1: self = .show(try rest[0].withoutPercents())
        case let rest where rest.count == 2 && rest[1] == "cancel": self = .cancel(try rest[0].withoutPercents())
        default: return nil
        }
    }

    var method: HTTPMethod {
        switch self {
        case .list, .show: .GET
        case .submit, .cancel, .check, .confirm, .recover: .POST
        }
    }

    /// For metrics and the log, which get no id.
    var name: String {
        switch self {
        case .submit: "POST /payments"
        case .list: "GET /payments"
        case .show: "GET /payments/ID"
        case .cancel: "POST /payments/ID/cancel"
        case .check: "POST /payments/check"
        case .confirm: "POST /payments/confirm"
        case .recover: "POST /payments/recover"
        }
    }
}

/// Answers the paths below `payments`.
struct PaymentCalls: Sendable {
    let payments: Payments
    let terms: PaymentTerms
    let follower: LogFollower?

    func answer(_ route: PaymentRoute, _ body: [UInt8]) async throws -> WrittenJSON {
        switch route {
        case .submit: try await terms.submit(body).json
        case .list(let selection):
            try await payments.journal.read { try $0.list(selection, caller: payments.caller) }
        case .show(let name): try await payments.report(on: name).json
        case .cancel(let name): try await payments.cancel(name).json
        case .check: try await terms.check(body)
        case .confirm: try await confirm(body)
        case .recover: try await Recovery(payments: payments).answer(body)
        }
    }

    /// Other signers may send for some of the addresses.
    private func confirm(_ body: [UInt8]) async throws -> WrittenJSON {
        let fields = body.isEmpty ? nil : try JSONNode(body: body).object([LackingTransactions.field, "accept"])
        let (given, accepted) = (fields?[LackingTransactions.field], try fields?["accept"]?.string())
        let lacking = try given.map { node in
            guard let known = LackingTransactions(rawValue: try node.string()) else {
                throw node.refusal(.outOfRange, "must be resend or reset")
            }
            return known
        }
        let term = try payments.journal.requireTerm()
        var confirmed: [WrittenJSON] = []
        for address in try await follower?.confirm(lacking: lacking, accepting: accepted, in: term) ?? [] {
            let doubt = "The database was restored or has failed over."
            confirmed.append(.object([("address", .text(address.description)), ("doubt", .text(doubt))]))
        }
        var inUse: SignerError?
        // These must be waited out, and the other addresses needn't wait with them.
        var awaitsExpiry = false
        for (chain, payer) in payments.accounts {
            do {
                guard let doubt = try await chain.confirm(payer, .byOperator(lacking: lacking), in: term) else {
                    continue
                }
                confirmed.append(.object([("address", .text(payer.address.description)), ("doubt", .text(doubt))]))
            } catch let error as SignerError where error.isOf(.addressInUse) {
                inUse = error
            } catch let error as SignerError where error.circumstance == .awaitsExpiry {
                awaitsExpiry = true
            }
        }
        if awaitsExpiry { throw SignerError.awaitsExpiry }
        if let inUse, confirmed.isEmpty { throw inUse }
        let key = try await payments.bookmarkKey()
        // An operator who had nothing to confirm hasn't been shown any gap.
        if inUse == nil, !confirmed.isEmpty {
            try await payments.journal.write(in: term) { try $0.acknowledgeGaps(key) }
        }
        return .object([("confirmed", .list(confirmed))])
    }
}

extension PaymentSelection {
    fileprivate init(query: Substring) throws(RequestError) {
        let given = try Query(query, names: ["state", "before", "limit"])
        try self.init(state: given["state"], before: given.number("before"), limit: given.number("limit"))
    }
}

extension Substring {
    /// A step of a path, as RFC 3986 encodes it.
    fileprivate func withoutPercents() throws(RequestError) -> String {
        guard let text = percentDecoded.flatMap({ String(validating: $0, as: UTF8.self) }) else {
            throw RequestError(.badEncoding, message: "The ID in the path is not valid percent-encoded UTF-8.")
        }
        return text
    }
}
