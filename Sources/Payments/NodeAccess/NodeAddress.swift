// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import HTTPClient
import NIOHTTP1
import Protocol
package import Session
import SignerAPI
import TextFormats
import URLText

/// The URL of a node, and the headers for it. All but the host may hold a key, so messages name only that.
package struct NodeAddress: Sendable {
    package static let rule =
        "must be http:// or https:// followed by a host, with an optional user:password@, port, path and "
        + "query. Percent-encode special characters, such as [, | and %, and @ in a password"

    /// They decide how the request and its response are framed.
    private static let ownHeaders: Set<String> = [
        "accept-encoding", "connection", "content-encoding", "content-length", "content-type", "expect", "host",
        "transfer-encoding", "upgrade",
    ]

    package let server: GatewayAddress
    /// Whether the URL has a user name or a password.
    private let hasPassword: Bool
    /// The parts of the URL and the headers that may be secret.
    private var keys: [String] = []
    private let target: String
    private var headers: HTTPHeaders = ["User-Agent": "renclave/\(Version.product)", "Accept-Encoding": "identity"]

    /// nil if the text breaks ``rule``.
    package init?(_ text: String) {
        guard let url = WebURL(text), let server = GatewayAddress("\(url.scheme)://\(url.authority)") else {
            return nil
        }
        self.server = server
        target = url.target
        hasPassword = url.credentials != nil
        keys = Self.keys(in: target)
        guard let credentials = url.credentials, let written = url.writtenCredentials else { return }
        let encoded = Base64.encode(Array(credentials.utf8))
        headers.add(name: "Authorization", value: "Basic \(encoded)")
        keys += [encoded] + Self.keys(in: written) + Self.keys(in: credentials)
    }

    /// Leaves out short words such as `rpc`, which a node's message can also have.
    private static func keys(in text: some StringProtocol) -> [String] {
        let words = text.split(whereSeparator: { "/?&=: ".contains($0) })
        return words.filter { $0.count >= ($0.allSatisfy(\.isLowercase) ? 12 : 6) }.map { String($0) }
    }

    /// Hides the API keys of this URL in a text, such as a node's error.
    package func withoutKeys(_ text: String) -> String { keys.reduce(text) { $0.replacing($1, with: "***") } }

    /// Adds a header for each line `Name: value`. It replaces an earlier one of that name.
    package mutating func addHeaders(_ text: String) throws(CommandFailure) {
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            if line.allSatisfy(\.isWhitespace) { continue }
            let place = "Line \(index + 1) of the node's headers"
            guard let (name, value) = Self.header(in: line) else {
                throw .misuse("\(place) must have the form \"Name: value\", in ASCII.")
            }
            guard !Self.ownHeaders.contains(name.lowercased()) else {
                throw .misuse("\(place) sets \(name), which only the signer may set.")
            }
            guard !hasPassword || name.lowercased() != "authorization" else {
                throw .misuse(
                    "\(place) sets Authorization, but the node's URL also contains a password. Remove one of them.")
            }
            headers.replaceOrAdd(name: name, value: value)
            keys += Self.keys(in: value[...])
        }
    }

    /// - Parameter path: goes between the URL's own path and its query.
    package func request(posting body: [UInt8], to path: String? = nil) -> JSONRequest {
        let own = target.prefix { $0 != "?" }
        let longer = path.map { "\(own)\(own.hasSuffix("/") ? "" : "/")\($0)\(target[own.endIndex...])" }
        var request = JSONRequest(longer ?? target, posting: body)
        for (name, value) in headers { request.headers.replaceOrAdd(name: name, value: value) }
        return request
    }

    private static func header(in line: Substring) -> (name: String, value: String)? {
        guard let colon = line.firstIndex(of: ":") else { return nil }
        let name = line[..<colon]
        var value = line[colon...].dropFirst().drop(while: \.isWhitespace)
        while value.last?.isWhitespace == true { value.removeLast() }
        guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }),
            !value.isEmpty, value.utf8.allSatisfy({ (0x20...0x7E).contains($0) })
        else { return nil }
        return (String(name), String(value))
    }
}
