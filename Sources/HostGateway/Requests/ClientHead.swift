// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOHTTP1

/// The head of a request: the header fields that the gateway reads, found in one pass.
///
/// A head of HTTP/1.0 is translated into HTTP/1.1: its connection ends with the answer unless the client asks to keep
/// it, `Host` is optional, and `Expect` has no meaning (RFC 9112, sections 9.3 and 3.2; RFC 9110, section 10.1.1).
final class ClientHead {
    /// What the client wants to happen with the connection.
    enum Persistence {
        /// It ends with the answer, because the client asked for that or for a tunnel.
        case closes
        /// The client needs `Connection: keep-alive` in the answer, as in HTTP/1.0.
        case asksToStay
        case stays
    }

    let method: HTTPRequest.Method
    /// The path with its query.
    let target: String
    let path: String
    /// The part of the target after `?`.
    let query: Substring
    /// nil unless there is exactly one `Host`.
    let authority: String?
    let fields: Fields
    let persistence: Persistence
    /// Whether the client waits for status 100 before it sends the body.
    let expectsContinue: Bool
    /// Whether the client asks for another protocol. That is ignored (RFC 9110, section 7.8).
    let asksForUpgrade: Bool

    convenience init(_ head: HTTPRequestHead) {
        self.init(head.method, head.uri, head.version, Fields(head.headers))
    }

    init(_ verb: HTTPMethod, _ uri: String, _ version: HTTPVersion, _ fields: Fields) {
        let isOld = version == .http1_0
        let target = Self.withoutHost(uri)
        let mark = target.utf8.firstIndex(of: UInt8(ascii: "?"))
        let options = fields.connection.map { $0.lowercased().split { $0 == "," || $0 == " " || $0 == "\t" } } ?? []
        method = verb == .POST ? .post : HTTPRequest.Method(verb.rawValue) ?? .trace
        path = mark.map { String(target[..<$0]) } ?? target
        query = mark.map { target[target.utf8.index(after: $0)...] } ?? ""
        authority = fields.hostCount > 1 ? nil : fields.host ?? (isOld ? "localhost" : nil)
        expectsContinue = !isOld && fields.expect?.lowercased() == "100-continue"
        asksForUpgrade = fields.upgrade != nil && options.contains("upgrade")
        if verb == .CONNECT || options.contains("close") {
            persistence = .closes
        } else {
            persistence = options.contains("keep-alive") ? .asksToStay : isOld ? .closes : .stays
        }
        (self.fields, self.target) = (fields, target)
    }

    /// What follows this scheme in `Authorization`.
    func credentials(_ scheme: StaticString) -> Substring? {
        guard let value = fields.authorization, value.utf8Span.span.begins(with: scheme) else { return nil }
        let rest = value.utf8.dropFirst(scheme.utf8CodeUnitCount)
        return rest.first == 0x20 ? Substring(rest.drop { $0 == 0x20 }) : nil
    }

    /// The id of the trace in a valid `traceparent` (W3C Trace Context, section 3.2).
    var traceIdentifier: String? {
        guard let all = fields.traceParent?.split(separator: "-", omittingEmptySubsequences: false) else { return nil }
        let parts = all.prefix(4)
        guard parts.map(\.utf8.count) == [2, 32, 16, 2], parts[0] != "ff", parts[0] != "00" || all.count == 4,
            parts.allSatisfy({ $0.utf8.allSatisfy { $0 &- 0x30 < 10 || $0 &- 0x61 < 6 } }),
            parts[1...2].allSatisfy({ $0.contains { $0 != "0" } })
        else { return nil }
        return String(parts[1])
    }

    /// A target for a proxy is a whole URL (RFC 9112, section 3.2.2).
    private static func withoutHost(_ target: String) -> String {
        guard target.utf8.first != UInt8(ascii: "/"), let start = target.firstRange(of: "://")?.upperBound else {
            return target
        }
        return String(target[start...].drop { $0 != "/" && $0 != "?" })
    }
}

extension ClientHead {
    /// The values of header fields. Those of a repeated field are joined by commas (RFC 9110, section 5.3).
    struct Fields: Equatable {
        private(set) var hostCount = 0
        private(set) var host: String?
        private(set) var contentLength: Int?
        private(set) var contentTypeCount = 0
        private(set) var contentType: String?
        private(set) var contentEncoding: String?
        private(set) var transferEncoding: String?
        private(set) var accept: String?
        private(set) var connection: String?
        private(set) var expect: String?
        private(set) var upgrade: String?
        private(set) var requestIdentifier: String?
        private(set) var authorization: String?
        private(set) var traceParent: String?
        private(set) var origins: [String] = []
        private(set) var isCrossSite = false

        init() {}

        init(_ headers: HTTPHeaders) {
            for (name, value) in headers { add(name.utf8Span.span, value.utf8Span.span) }
        }

        mutating func add(_ name: Span<UInt8>, _ padded: Span<UInt8>) {
            // The parser removes white space only before a value.
            var end = padded.count
            while end > 0, padded[end - 1] == 0x20 || padded[end - 1] == 0x09 { end -= 1 }
            let value = padded.extracting(first: end)
            switch name.count {
            case 4 where name.is("host"): (host, hostCount) = (value.text, hostCount + 1)
            case 6 where name.is("accept"): accept.join(value.text)
            case 6 where name.is("origin"): origins.append(value.text)
            case 6 where name.is("expect"): expect.join(value.text)
            case 7 where name.is("upgrade"): upgrade.join(value.text)
            case 10 where name.is("connection"): connection.join(value.text)
            case 12 where name.is("content-type"): (contentType, contentTypeCount) = (value.text, contentTypeCount + 1)
            case 12 where name.is("x-request-id"): requestIdentifier.join(value.text)
            case 11 where name.is("traceparent"): traceParent.join(value.text)
            case 13 where name.is("authorization"): authorization.join(value.text)
            // The parser allows only one.
            case 14 where name.is("content-length"): contentLength = Int(value.text)
            case 14 where name.is("sec-fetch-site"): isCrossSite = isCrossSite || value.is("cross-site")
            case 16 where name.is("content-encoding"): contentEncoding.join(value.text)
            case 17 where name.is("transfer-encoding"): transferEncoding.join(value.text)
            default: break
            }
        }
    }
}

extension String? {
    fileprivate mutating func join(_ value: String) {
        self = map { "\($0), \(value)" } ?? value
    }
}
