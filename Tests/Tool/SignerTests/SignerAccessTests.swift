// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOHTTP1
import Primitives
import ServerCredentials
import Testing
import TextFormats

@testable import Signer
@testable import SignerAPI

/// nil if the request reaches its route. Each role's token is its name.
private func refusal(of line: String, token: String?, urlToken: String? = nil) -> Reason? {
    let lines = ["pay", "read", "repair"].map { "\($0) \($0) \(Hex.encode(SHA256.digest(Array($0.utf8))))\n" }
    let access = SignerAccess(urlToken: urlToken, tokens: TokensFile<SignerRole>(Array(lines.joined().utf8)))
    let words = line.split(separator: " ").map(String.init)
    var head = HTTPRequestHead(version: .http1_1, method: HTTPMethod(rawValue: words[0]), uri: words[1])
    if let token { head.headers.add(name: "Authorization", value: "Bearer \(token)") }
    do {
        _ = try SignerRoute(head, access: access)
        return nil
    } catch {
        return error.reason
    }
}

@Suite("The signer's tokens")
struct SignerAccessTests {
    @Test(
        "a call accepts only the tokens of its roles",
        arguments: [
            ("POST /", "pay"), ("POST /payments", "pay"), ("POST //payments", "pay"), ("POST /sign", "pay"),
            ("POST /api/v1/eth1/sign/0x01", "pay"), ("POST /payments/a/cancel", "pay repair"),
            ("POST /payments/confirm", "repair"), ("POST /payments/recover", "repair"),
            ("POST /payments/check", "pay read repair"), ("GET /payments/confirm", "pay read repair"),
            ("GET /metrics", "pay read repair"), ("POST /sweeps", "pay"), ("GET /sweeps/a", "pay read repair"),
            ("GET /deposit_addresses/1", "pay"), ("GET /deposits", "pay read repair"),
            ("POST /deposits/a/credit", "pay"), ("POST /deposits/a/hold", "pay"),
            ("POST /deposits/a/release", "pay repair"), ("POST /deposit_watch/check", "pay read repair"),
            ("POST /deposit_watch/accept", "repair"),
        ])
    func roles(line: String, permitted: String) {
        for role in ["pay", "read", "repair"] {
            let expected: Reason? = permitted.split(separator: " ").contains(role[...]) ? nil : .wrongRole
            #expect(refusal(of: line, token: role) == expected)
        }
        #expect(refusal(of: line, token: nil) == .tokenRequired)
        #expect(refusal(of: line, token: "other") == .badToken)
    }

    @Test("a refusal says that each role has calls for deposits", arguments: SignerRole.allCases)
    func abilities(role: SignerRole) { #expect(role.abilities.contains("deposits")) }

    @Test("only a client that may pay counts as the backend", arguments: SignerRole.allCases)
    func backend(role: SignerRole) {
        #expect(SignerAccess.Pass.role(role).mayPay == (role == .pay))
    }

    @Test("the URL's token works only in the path, and a role's token only in the header")
    func places() {
        #expect(refusal(of: "POST /secret/payments/confirm", token: "of-a-proxy", urlToken: "secret") == nil)
        #expect(refusal(of: "POST /payments", token: "secret", urlToken: "secret") == .badToken)
        #expect(refusal(of: "POST /pay/payments", token: nil, urlToken: "secret") == .tokenRequired)
    }
}
