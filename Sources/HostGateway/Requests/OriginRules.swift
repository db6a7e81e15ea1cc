// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TAPNetwork

/// Refuses requests from foreign web pages in the operator's browser: other origins, and foreign names that resolve to
/// this machine (DNS rebinding).
struct OriginRules: Sendable {
    private let isLoopbackOnly: Bool
    private let allowedNames: Set<String>

    /// - Parameters:
    ///   - isLoopbackOnly: whether the gateway listens on a loopback address only.
    ///   - allowedNames: `HOST_ALLOWED_NAMES`. From a URL, only the host name is used.
    init(isLoopbackOnly: Bool, allowedNames: [String]) {
        self.isLoopbackOnly = isLoopbackOnly
        self.allowedNames = Set(
            allowedNames.map { name in
                let isURL = name.contains("://")
                let parts = name.split(separator: "/")
                return Self.name(of: String(parts.dropFirst(isURL ? 1 : 0).first ?? ""))
            })
    }

    /// Refuses a request from a foreign page.
    ///
    /// - Parameters:
    ///   - accepted: the host of an earlier request that passed, which need not be parsed again.
    ///   - isOfPinnedPage: whether the rules name its page. It is then judged like the request of a program.
    /// - Throws: ``RequestError/Reason/badOrigin``.
    func check(_ request: ClientHead, after accepted: String? = nil, isOfPinnedPage: Bool = false) throws(RequestError)
    {
        let authority = request.authority ?? ""
        let origins = isOfPinnedPage ? [] : request.fields.origins
        let isFromPage = !origins.isEmpty
        guard !isFromPage && authority == accepted || isOurs(Self.name(of: authority), isFromPage: isFromPage) else {
            throw RequestError(
                .badOrigin,
                message: "This gateway doesn't accept the host name in the Host header.",
                hint: "to allow this host name, add it to HOST_ALLOWED_NAMES"
            )
        }
        guard origins.allSatisfy({ Self.isSame($0, authority) }) else {
            throw RequestError(
                .badOrigin, message: "Cross-origin requests to this gateway are not allowed.", hint: Self.wayOut)
        }
        if request.fields.isCrossSite, !isOfPinnedPage {
            throw RequestError(
                .badOrigin, message: "Cross-site requests to this gateway are not allowed.", hint: Self.wayOut)
        }
    }

    private static let wayOut =
        "call the gateway from your server, or through a same-origin proxy that preserves the Host header"

    /// If the gateway does not listen on loopback, any name may lead here, unless the operator lists the allowed ones.
    /// A web page must use a known name, because its own name may resolve to this machine too (DNS rebinding), or an
    /// address, which no attacker can register as a name.
    private func isOurs(_ name: String, isFromPage: Bool) -> Bool {
        isLocal(name) || !isLoopbackOnly && (allowedNames.isEmpty && !isFromPage || Self.isAddress(name))
    }

    private static func isAddress(_ name: String) -> Bool {
        IPAddress(text: name.hasPrefix("[") && name.hasSuffix("]") ? String(name.dropFirst().dropLast()) : name) != nil
    }

    private func isLocal(_ name: String) -> Bool {
        let name = name.hasSuffix(".") ? String(name.dropLast()) : name
        return name == "localhost" || name.hasSuffix(".localhost") || name == "[::1]" || Self.isLoopbackIPv4(name)
            || allowedNames.contains(name)
    }

    /// 127.0.0.0/8 with four decimal parts; other spellings are refused.
    static func isLoopbackIPv4(_ name: String) -> Bool {
        let parts = name.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 4, parts[0] == "127" else { return false }
        return parts.allSatisfy { part in UInt8(part).map { String($0) == part } ?? false }
    }

    /// The host of `host[:port]`, in lower case.
    private static func name(of authority: String) -> String {
        let lower = authority.lowercased()
        if lower.hasPrefix("["), let end = lower.firstIndex(of: "]") {
            let rest = lower[lower.index(after: end)...]
            return rest.isEmpty || rest.hasPrefix(":") ? String(lower[...end]) : lower
        }
        return String(lower.prefix { $0 != ":" })
    }

    /// Whether an origin has the same host and port as a request. Its scheme is the one that the browser uses (RFC
    /// 6454, section 4): `https` if a proxy in front of the gateway ends TLS.
    private static func isSame(_ origin: String, _ authority: String) -> Bool {
        let origin = origin.lowercased()
        for (scheme, port) in [("http://", ":80"), ("https://", ":443")] where origin.hasPrefix(scheme) {
            return full(origin.dropFirst(scheme.count), port) == full(authority.lowercased()[...], port)
        }
        return false
    }

    /// `host[:port]` with its port, or the default port.
    private static func full(_ authority: Substring, _ usualPort: String) -> String {
        let hasPort = authority.last != "]" && authority.split(separator: "]").last?.contains(":") == true
        return hasPort ? String(authority) : authority + usualPort
    }
}
