// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats
import StructuredLog
import Protocol
import GatewayAPI
import HTTPTypes
import Logging
import NIOCore

/// The end of an exchange: the answer, the additional headers of refusals, metrics and the log line.
struct Conclusion {
    let answer: Answer
    private let refusal: Refusal?

    init(_ outcome: Result<Answer, any Error>, _ exchange: Exchange) {
        switch outcome {
        case .success(let answer):
            self.answer = answer
            refusal = nil
        case .failure(let error):
            let refusal = Refusal(error)
            self.refusal = refusal
            answer = refusal.answer(
                requestIdentifier: exchange.identifier,
                asProblem: MediaType.wantsProblem(exchange.head.fields)
            )
        }
    }

    /// Whether the connection cannot be used for another request.
    var closes: Bool { refusal?.closes ?? false }

    /// The additional headers of a refusal.
    var fields: [(name: String, value: String)] {
        guard let refusal else { return answer.retryAfter.map { [("Retry-After", $0)] } ?? [] }
        let isOfCaller = [.callerRequired, .badCaller].contains(Reason(rawValue: refusal.reason))
        let scheme = refusal.status != .unauthorized ? nil : isOfCaller ? "Renclave" : "Bearer"
        return [
            ("Allow", refusal.allow), ("WWW-Authenticate", scheme),
            ("Retry-After", refusal.retryAfter.map { String($0) }),
        ]
        .compactMap { name, value in value.map { (name, $0) } }
    }

    /// Updates the metrics and logs. Each use of the quorum key has a line in the log, with the client's address. Paths
    /// come from the table and reasons from the closed list. The only logged values that a client chooses are the
    /// identifiers of request and trace, which have only safe characters.
    func record(
        _ exchange: Exchange, at end: NIODeadline, from client: String?, _ gateway: GatewayContext,
        in log: inout LogBatch
    ) {
        let nanoseconds = (end - exchange.begin).nanoseconds
        let status = answer.status.code
        gateway.metrics.requestFinished(route: exchange.route, status: status, nanoseconds: nanoseconds)
        let decision = answer.decision ?? refusal?.decision
        if let decision { gateway.metrics.rules.count(decision, refusal: refusal) }
        for part in answer.parts { gateway.metrics.rules.count(part.decision, refusal: part.refusal) }
        // The 503 of a probe does not count as a refusal, because a load balancer may ask many times a second.
        let level: Logger.Level =
            refusal == nil ? (answer.usesKey ? .info : .debug) : (status >= 500 ? .warning : .info)
        guard level >= gateway.logLevel else { return }
        let routes = gateway.dispatcher.table.routes
        let route = routes.indices.contains(exchange.route) ? routes[exchange.route] : nil
        var pairs: [LogPair] = []
        pairs.reserveCapacity(8)
        func add(_ key: String, _ value: String?) {
            if let value { pairs.append(LogPair(key, .string(value))) }
        }
        add("caller", decision?.caller)
        if answer.usesKey || status == 401 || status == 429 { add("client", client) }
        add("duration_us", String(digitsOf: UInt64(clamping: nanoseconds / 1000)))
        add("method", route?.method.rawValue)
        add("path", route?.path)
        add("reason", refusal?.reason)
        add("request_id", exchange.identifier)
        add("status", String(digitsOf: UInt64(status)))
        if let client = exchange.pass.client { add("token", client.name) }
        add("trace_id", exchange.trace)
        log.add(level, refusal != nil ? "refused" : answer.usesKey ? "used the quorum key" : "answered", pairs)
    }
}
