// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
import NIOHTTP1
import TextFormats

/// Why a receiver has not taken an event.
struct DeliveryFailure {
    /// For the log. It has no part of the URL or of the response, which may repeat the URL.
    let cause: String
    /// The seconds for which the receiver wants no event at all.
    private(set) var pause: Int?

    init(_ reply: HTTPReply) {
        let advice = reply.status == 400 ? "; check that WEBHOOK_FORMAT matches the receiving service" : ""
        cause = "HTTP status \(reply.status)\(advice)"
        pause = reply.headers.first(name: "Retry-After").flatMap(Self.seconds)
        if pause == nil, reply.status == 429 { pause = 5 }
    }

    init(_ error: any Error) {
        guard TLSFault(error) == nil else {
            cause = "TLS failed; the certificate must match the host name and be issued by a CA that the system trusts"
            return
        }
        cause =
            switch error {
            case let problem as FileProblem: problem.description
            case is TimeLimitExceeded: "timed out waiting for a response"
            case HTTPClientError.closed: "the connection closed before a response arrived"
            case is HTTPParserError: "the response is not HTTP"
            default: "could not connect"
            }
    }

    /// Reads `Retry-After`: seconds, perhaps with a fraction, or a date such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    private static func seconds(_ text: String) -> Int? {
        if let seconds = Double(text) { return seconds >= 0 ? Int(min(seconds, 1e9).rounded(.up)) : nil }
        let words = text.split(separator: " ")
        let months: [Substring] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        guard words.count == 6, let place = months.firstIndex(of: words[2]),
            let end = Moment("\(words[3])-\(place < 9 ? "0" : "")\(place + 1)-\(words[1])T\(words[4])Z")
        else { return nil }
        return Int(clamping: max(0, end.milliseconds - Moment.now.milliseconds + 999) / 1000)
    }
}
