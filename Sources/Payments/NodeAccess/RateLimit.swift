// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

/// A node's refusal of a call because there were too many. Nothing else in the signer recognizes one.
struct RateLimit: Equatable, Sendable {
    /// A refusal is short, so the results of ordinary calls aren't parsed twice.
    private static let longestBody = 2048
    /// No response can stop payments for longer.
    private static let longestPause: Int64 = 3600

    /// Mostly from erpc's architecture/evm/error_normalizer.go. The last four are TronGrid's and java-tron's.
    private static let phrases = [
        "rate limit", "too many requests", "request limit", "requests limited to", "request rate exceeded",
        "request count exceeded", "compute units per second", "capacity limit", "exceeded the quota",
        "reached the quota",
        "reached the free tier", "limit for your current plan", "upgrade your tier", "RPS limit", "frequency limit",
        "allowed_rps", "user daily usage", "lack of computing resources",
    ]

    /// From `Retry-After`, or the length of a suspension.
    var pause: Duration?
    /// The calls in a second that the node says it allows.
    var rate: Int64?
    /// Whether the node still serves other methods.
    var isForMethod = false

    /// Whether an error's message is a provider's limit. A contract chooses its revert reason, so that never is.
    private static func isNamed(in message: String) -> Bool {
        let text = ErrorText(message)
        return text.contains(anyOf: phrases) && !text.isRevert && NodeRejection(message: message) == nil
    }
}

extension RateLimit {
    /// nil for any other response. Providers use the statuses 200, 403, 429 and 503, and codes that also mean other
    /// things.
    init?(status: Int, retryAfter: String?, body: [UInt8], at now: Moment) {
        let message = body.count <= Self.longestBody ? Self.message(in: body, status: status) : nil
        let isNamed = message.map(Self.isNamed) == true
        guard status == 429 || status == 503 && retryAfter != nil || isNamed else { return nil }
        let text = (message ?? "").lowercased()
        let seconds = retryAfter.flatMap { Self.seconds(in: $0, at: now) } ?? text.number(after: "suspended for ")
        let perSecond = text.contains("/second") ? Int64(text.prefix { $0 != "/" }) : nil
        let rate = text.number(after: "allowed_rps(") ?? text.number(after: "frequency limit(") ?? perSecond
        self.init(
            pause: seconds.flatMap { $0 > 0 ? .seconds(min($0, Self.longestPause)) : nil },
            rate: rate.flatMap { $0 > 0 ? $0 : nil },
            isForMethod: text.contains("specific rpc call") || text.contains("request rate of ("))
    }

    private static func message(in body: [UInt8], status: Int) -> String? {
        guard let fields = try? JSONNode(parsing: body).members(["error", "Error"]),
            let error = fields["error"] ?? fields["Error"]
        else { return status == 200 ? nil : String(decoding: body, as: UTF8.self) }
        // The code of a revert, whose reason a contract chooses.
        if (try? error.members(["code"])["code"]?.count()) == 3 { return nil }
        return try? error.kind == .object ? error.members(["message"])["message"]?.string() : error.string()
    }

    /// Reads seconds, or a date such as `Wed, 21 Oct 2026 07:28:00 GMT`.
    private static func seconds(in retryAfter: String, at now: Moment) -> Int64? {
        if let seconds = Int64(retryAfter) { return seconds }
        let (words, months) = (retryAfter.split(separator: " "), "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec")
        guard words.count == 6, let month = months.split(separator: " ").firstIndex(of: words[2]),
            let date = Moment(dayOrTime: "\(words[3])-\(month < 9 ? "0" : "")\(month + 1)-\(words[1])T\(words[4])Z")
        else { return nil }
        return (date.milliseconds - now.milliseconds + 999) / 1000
    }
}

extension String {
    fileprivate func number(after start: String) -> Int64? {
        firstRange(of: start).flatMap { Int64(self[$0.upperBound...].prefix(while: \.isNumber)) }
    }
}
