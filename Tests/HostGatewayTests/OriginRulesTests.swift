// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPTypes
import Testing

@testable import HostGateway

@Suite("origins")
struct OriginRulesTests {
    private static let loopback = OriginRules(
        isLoopbackOnly: true, allowedNames: ["Wallet.Example", "host.docker.internal"])
    private static let open = OriginRules(isLoopbackOnly: false, allowedNames: [])

    private static let named = OriginRules(isLoopbackOnly: false, allowedNames: ["wallet.example"])

    @Test(
        "outside loopback, HOST_ALLOWED_NAMES excludes all other names but localhost and IP addresses",
        arguments: [
            ("wallet.example:3000", false), ("localhost:3000", false), ("10.0.0.1", false), ("[fd00::1]:3000", false),
            ("127.0.0.1:3000", false), ("evil.example", true), ("10.0.0.1.evil.example", true),
            ("[fd00::1].evil", true),
            ("10.0.0.01", true), ("", true),
        ])
    func elsewhere(authority: String, isRefused: Bool) throws {
        #expect(self.isRefused(Self.named, try request(authority)) == isRefused)
        #expect(!self.isRefused(Self.open, try request(authority)))
    }

    @Test(
        "a URL in HOST_ALLOWED_NAMES allows its host name",
        arguments: [
            "https://wallet.example", "wallet.example:39101", "http://Wallet.example:80/path", "wallet.example/",
        ])
    func address(text: String) throws {
        let rules = OriginRules(isLoopbackOnly: true, allowedNames: [text])
        #expect(try !isRefused(rules, request("wallet.example:3000")))
        #expect(try isRefused(rules, request("path")))
    }

    @Test(
        "outside loopback, a web page needs a known host name or an IP address",
        arguments: [
            ("localhost:3000", false), ("127.0.0.1:3000", false), ("10.0.0.1:3000", false), ("[fd00::1]:3000", false),
            ("evil.example:3000", true), ("wallet.example", true), ("10.0.0.1.evil.example", true), ("", true),
        ])
    func rebinding(authority: String, isRefused: Bool) throws {
        let page = try request(authority, origin: ["http://\(authority)"])
        #expect(self.isRefused(Self.open, page) == isRefused)
        #expect(self.isRefused(Self.named, page) == (isRefused && authority != "wallet.example"))
    }

    @Test("a refused web page gets a hint")
    func wayOut() throws {
        let elsewhere = try request("localhost:3000", origin: ["http://localhost:5173"])
        let pretended = try request("evil.example", origin: ["http://evil.example"])
        for (request, words) in [(elsewhere, "preserves the Host header"), (pretended, "HOST_ALLOWED_NAMES")] {
            let error = #expect(throws: RequestError.self) { try Self.open.check(request) }
            #expect(error?.hint?.contains(words) == true)
        }
    }

    private func request(
        _ authority: String?,
        origin: [String] = [],
        site: String? = nil
    ) throws -> ClientHead {
        var fields = HTTPFields()
        for origin in origin { fields.append(HTTPField(name: .origin, value: origin)) }
        if let site { fields[try #require(HTTPField.Name("Sec-Fetch-Site"))] = site }
        return ClientHead(.init(.post, "/generate-seed", host: authority, fields))
    }

    private func isRefused(_ rules: OriginRules, _ request: ClientHead) -> Bool {
        do {
            try rules.check(request)
            return false
        } catch {
            #expect(error.reason == .badOrigin)
            return true
        }
    }

    @Test(
        "on loopback, names of this machine and allowed names are served",
        arguments: [
            "localhost", "localhost:3000", "LOCALHOST:3000", "localhost.", "api.localhost", "127.0.0.1", "127.0.0.1:80",
            "127.0.0.1.", "127.1.2.3:3000", "[::1]", "[::1]:3000", "wallet.example", "WALLET.example:3000",
            "host.docker.internal",
        ])
    func local(authority: String) throws {
        #expect(!isRefused(Self.loopback, try request(authority)))
    }

    @Test(
        "on loopback, other names are refused, because they may only pretend to be this machine",
        arguments: [
            "evil.example", "evil.example:3000", "localhost.evil.example", "127.0.0.1.evil.example", "127.0.0.1..",
            "127.0.0.01", "127.1", "127.0.0", "127.0.0.256", "2130706433", "0x7f.0.0.1", "0.0.0.0", "[::]", "::1",
            "[::1].evil.example", "[::1", "[::1]x:3000", "sub.wallet.example", "evillocalhost", "", ":3000", "10.0.0.1",
            "[::ffff:127.0.0.1]",
        ])
    func pretended(authority: String) throws {
        #expect(isRefused(Self.loopback, try request(authority)))
    }

    @Test(
        "outside loopback, any name is served if none are set",
        arguments: ["evil.example", "10.0.0.1:80"])
    func reachable(authority: String) throws {
        #expect(!isRefused(Self.open, try request(authority)))
    }

    @Test("on loopback, a request without a host name is refused")
    func noAuthority() throws {
        #expect(isRefused(Self.loopback, try request(nil)))
    }

    @Test(
        "a page of the same origin is served, even behind a proxy that ends TLS",
        arguments: [
            ("localhost:3000", "http://localhost:3000"), ("localhost", "http://localhost"),
            ("localhost", "http://localhost:80"), ("localhost:80", "http://localhost"),
            ("LocalHost:3000", "HTTP://localhost:3000"), ("[::1]:3000", "http://[::1]:3000"),
            ("[::1]", "http://[::1]:80"), ("[::1]", "http://[::1]"), ("wallet.example", "https://wallet.example"),
            ("wallet.example:443", "https://wallet.example"), ("wallet.example:8443", "https://wallet.example:8443"),
        ])
    func same(authority: String, origin: String) throws {
        #expect(!isRefused(Self.loopback, try request(authority, origin: [origin])))
    }

    @Test(
        "a page of another origin is refused",
        arguments: [
            "null", "", "https://localhost", "https://localhost:443", "http://localhost", "http://localhost:3001",
            "http://127.0.0.1:3000",
            "http://evil.example", "http://localhost:3000.evil.example", "http://localhost:3000/", "localhost:3000",
            "http://evil@localhost:3000", "http://localhost:3000 http://evil.example", "file://",
        ])
    func foreign(origin: String) throws {
        for rules in [Self.loopback, Self.open] {
            #expect(isRefused(rules, try request("localhost:3000", origin: [origin])))
        }
    }

    @Test("a request with several origins is refused if one is foreign")
    func several() throws {
        let origins = ["http://localhost:3000", "http://evil.example"]
        #expect(isRefused(Self.open, try request("localhost:3000", origin: origins)))
        #expect(isRefused(Self.open, try request("localhost:3000", origin: origins.reversed())))
    }

    @Test("the default port of an HTTPS origin is 443")
    func https() throws {
        #expect(!isRefused(Self.named, try request("wallet.example", origin: ["https://wallet.example:443"])))
        #expect(isRefused(Self.named, try request("wallet.example", origin: ["https://wallet.example:80"])))
        #expect(isRefused(Self.named, try request("wallet.example:80", origin: ["https://wallet.example"])))
    }

    @Test(
        "a request from another site is refused, whatever its origin",
        arguments: [
            ("cross-site", true), ("Cross-Site", true), ("same-origin", false), ("same-site", false), ("none", false),
        ])
    func site(value: String, refused: Bool) throws {
        #expect(isRefused(Self.open, try request("localhost", site: value)) == refused)
        #expect(
            isRefused(Self.loopback, try request("localhost", origin: ["http://localhost"], site: value)) == refused)
    }
}
