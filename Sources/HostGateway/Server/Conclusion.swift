// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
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
        guard let refusal else { return [] }
        let scheme = refusal.status != .unauthorized ? nil : refusal.reason.contains("caller") ? "Renclave" : "Bearer"
        return [
            ("Allow", refusal.allow), ("WWW-Authenticate", scheme),
            ("Retry-After", refusal.retryAfter.map { String($0) }),
        ]
        .compactMap { name, value in value.map { (name, $0) } }
    }

    /// Updates the metrics and logs. Each use of the quorum key has a line in the log, with the client's address. Paths
    /// come from the table and reasons from the closed list. The only logged values that a client chooses are the
    /// identifiers of request and trace, which have only safe characters.
    func record(_ exchange: Exchange, at end: NIODeadline, from client: String?, _ gateway: GatewayContext) {
        let nanoseconds = (end - exchange.begin).nanoseconds
        let status = answer.status.code
        gateway.metrics.requestFinished(route: exchange.route, status: status, nanoseconds: nanoseconds)
        let decision = answer.decision ?? refusal?.decision
        if let decision { gateway.metrics.rules.count(decision, refusal: refusal) }
        // The 503 of a probe does not count as a refusal, because a load balancer may ask many times a second.
        let level: Logger.Level =
            refusal == nil ? (answer.usesKey ? .info : .debug) : (status >= 500 ? .warning : .info)
        guard level >= gateway.logLevel else { return }
        var metadata = Logger.Metadata(minimumCapacity: 8)
        metadata["request_id"] = .string(exchange.identifier)
        metadata["status"] = .string(String(status))
        metadata["duration_us"] = .string(String(nanoseconds / 1000))
        let routes = gateway.dispatcher.table.routes
        if routes.indices.contains(exchange.route) {
            metadata["method"] = .string(routes[exchange.route].method.rawValue)
            metadata["path"] = .string(routes[exchange.route].path)
        }
        if let refusal { metadata["reason"] = "\(refusal.reason)" }
        if let trace = exchange.trace { metadata["trace_id"] = .string(trace) }
        if let caller = decision?.caller { metadata["caller"] = .string(caller) }
        if case .token(let name) = exchange.pass { metadata["token"] = .string(name) }
        if answer.usesKey || status == 401 || status == 429, let client { metadata["client"] = .string(client) }
        let event: Logger.Message = refusal != nil ? "refused" : answer.usesKey ? "used the quorum key" : "answered"
        gateway.logger.log(level: level, event, metadata: metadata)
    }
}
