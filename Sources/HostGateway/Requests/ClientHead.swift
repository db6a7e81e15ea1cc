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

    init(_ head: HTTPRequestHead) {
        let fields = Fields(head.headers)
        let isOld = head.version == .http1_0
        let target = Self.withoutHost(head.uri)
        let mark = target.utf8.firstIndex(of: UInt8(ascii: "?"))
        let options = fields.connection.map { $0.lowercased().split { $0 == "," || $0 == " " || $0 == "\t" } } ?? []
        method = head.method == .POST ? .post : HTTPRequest.Method(head.method.rawValue) ?? .trace
        path = mark.map { String(target[..<$0]) } ?? target
        query = mark.map { target[target.utf8.index(after: $0)...] } ?? ""
        authority = fields.hostCount > 1 ? nil : fields.host ?? (isOld ? "localhost" : nil)
        expectsContinue = !isOld && fields.expect?.lowercased() == "100-continue"
        asksForUpgrade = fields.upgrade != nil && options.contains("upgrade")
        if head.method == .CONNECT || options.contains("close") {
            persistence = .closes
        } else {
            persistence = options.contains("keep-alive") ? .asksToStay : isOld ? .closes : .stays
        }
        self.fields = fields
        self.target = target
    }

    /// What follows this scheme in `Authorization`.
    ///
    /// - Parameter scheme: in lower case.
    func credentials(_ scheme: String) -> Substring? {
        guard let value = fields.authorization?.utf8, let space = value.firstIndex(of: UInt8(ascii: " ")),
            Substring(value[..<space]).lowercased() == scheme
        else { return nil }
        return Substring(value[space...].drop { $0 == UInt8(ascii: " ") })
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
    struct Fields {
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
        /// Whether a peer has passed the request on, so that it goes no further.
        private(set) var isPassed = false
        private(set) var position: String?
        private(set) var tokenProof: String?

        init(_ headers: HTTPHeaders) {
            for (name, value) in headers { add(name.lowercased(), Self.trimmingEnd(value)) }
        }

        private mutating func add(_ name: String, _ value: String) {
            switch name {
            case "host":
                host = value
                hostCount += 1
            case "content-type":
                contentType = value
                contentTypeCount += 1
            // The parser allows only one.
            case "content-length": contentLength = Int(value)
            case "authorization": authorization.join(value)
            case "accept": accept.join(value)
            case "connection": connection.join(value)
            case "content-encoding": contentEncoding.join(value)
            case "expect": expect.join(value)
            case "origin": origins.append(value)
            case "renclave-passed": isPassed = true
            case "renclave-position": position.join(value)
            case "renclave-token-proof": tokenProof.join(value)
            case "sec-fetch-site": isCrossSite = isCrossSite || value.lowercased() == "cross-site"
            case "traceparent": traceParent.join(value)
            case "transfer-encoding": transferEncoding.join(value)
            case "upgrade": upgrade.join(value)
            case "x-request-id": requestIdentifier.join(value)
            default: break
            }
        }

        /// The parser removes white space only before a value.
        private static func trimmingEnd(_ value: String) -> String {
            var bytes = value.utf8[...]
            while bytes.last == UInt8(ascii: " ") || bytes.last == UInt8(ascii: "\t") { bytes = bytes.dropLast() }
            return String(Substring(bytes))
        }
    }
}

extension String? {
    fileprivate mutating func join(_ value: String) {
        self = map { "\($0), \(value)" } ?? value
    }
}
