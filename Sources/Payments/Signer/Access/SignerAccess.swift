// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import NIOHTTP1
import SecretMemory
import ServerCredentials
import SignerAPI

/// Decides who may call the signer. Without either kind of token, any program on this machine may.
struct SignerAccess: Sendable {
    /// What a client has proven.
    enum Pass {
        case everything
        case role(SignerRole)

        /// Only such a client is the backend, which gives out the customers' numbers.
        var mayPay: Bool {
            guard case .role(let role) = self else { return true }
            return role == .pay
        }

        func requirePermission(for call: SignerCall) throws(RequestError) {
            let roles = call.declaration.roles ?? SignerRole.allCases
            guard case .role(let role) = self, !roles.contains(role) else { return }
            let names = roles.map(\.rawValue).joined(separator: " or ")
            throw RequestError(
                .wrongRole, message: "Your token has the \(role.rawValue) role, so it can only \(role.abilities).",
                hint: "ask the signer's operator for a token with the role \(names)")
        }
    }

    /// As the first step of a path, it permits every call.
    var urlToken: String?
    /// These are sent in a header.
    var tokens: TokensFile<SignerRole>?

    /// - Returns: the pass, and the path without a token.
    func admit(_ head: HTTPRequestHead, to path: Substring) throws(RequestError) -> (pass: Pass, path: Substring) {
        // This comes first, because a proxy may add an Authorization header of its own.
        if let urlToken, let rest = Self.path(path, below: urlToken) { return (.everything, rest) }
        if let tokens {
            // A client that adds a path to a URL with a slash at its end writes two slashes.
            return (.role(try Self.role(of: head, among: tokens)), path.hasPrefix("//") ? path.dropFirst() : path)
        }
        guard urlToken == nil else {
            let more = Self.bearer(in: head) == nil ? "" : "; for a token in a header, start the signer with --tokens"
            throw RequestError(
                .badToken, message: "The path does not begin with the signer's token.",
                hint: "use the full URL that renclave signer printed\(more)")
        }
        try Self.requireLoopback(head)
        return (.everything, path)
    }

    private static func role(
        of head: HTTPRequestHead, among tokens: TokensFile<SignerRole>
    ) throws(RequestError) -> SignerRole {
        guard let token = bearer(in: head) else {
            throw RequestError(
                .tokenRequired, message: "This call requires one of the signer's tokens.",
                hint: "send the header Authorization: Bearer TOKEN; renclave reads it from RENCLAVE_SIGNER_TOKEN")
        }
        guard let holder = tokens.holder(of: token) else {
            throw RequestError(
                .badToken, message: "The signer doesn't recognize this token.",
                hint: "ask the signer's operator for a token; a new one works once the signer has been reloaded")
        }
        return holder.role
    }

    private static func bearer(in head: HTTPRequestHead) -> Substring? {
        let words = head.headers["Authorization"].flatMap { $0.split(separator: " ") }
        return words.count == 2 && words[0].lowercased() == "bearer" ? words[1] : nil
    }

    /// What follows the token; nil if the path doesn't begin with it.
    private static func path(_ path: Substring, below token: String) -> Substring? {
        let step = path.dropFirst().prefix { $0 != "/" }
        let (given, own) = (Array(step.utf8), Array(token.utf8))
        guard given.count == own.count, ConstantTime.equal(given.span, own.span) else { return nil }
        let rest = path[step.endIndex...]
        return rest.hasPrefix("//") ? rest.dropFirst() : rest
    }

    /// A web page can reach loopback under a name of its own, and its `GET` has no `Origin`.
    private static func requireLoopback(_ head: HTTPRequestHead) throws(RequestError) {
        guard let host = head.headers.first(name: "Host"), GatewayAddress("http://\(host)")?.isLoopback != true else {
            return
        }
        throw RequestError(
            .badOrigin,
            message:
                "Without a token, the signer only accepts requests addressed to a loopback host, such as localhost.")
    }
}
