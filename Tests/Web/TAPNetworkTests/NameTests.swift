// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing

@Suite("names and web addresses as text")
struct NameTests {
    @Test(
        "interface names that the kernel accepts are accepted",
        arguments: ["tap0", "lo", "a", "br-lan.5", "abcdefghijklmno"])
    func interfaces(text: String) throws {
        #expect(try #require(InterfaceName(text: text)).description == text)
    }

    @Test(
        "invalid interface names are refused",
        arguments: ["", ".", "..", "a/b", "a b", "a\t", "a\0", "tap%d", "eth0:1", "abcdefghijklmnop", "täp"])
    func noInterfaces(text: String) {
        #expect(InterfaceName(text: text) == nil)
    }

    @Test(
        "a host name is a DNS name, and becomes lower case",
        arguments: ["example.com", "EXAMPLE.Com", "a", "_service.a-b.c3", "1a", "3.a", "a.3f2"])
    func hosts(text: String) throws {
        #expect(try #require(HostName(text: text)).text == text.lowercased())
    }

    @Test(
        "invalid host names are refused",
        arguments: [
            "", ".", "a.", ".a", "a..b", "-a", "a-", "a b", "a\0", "é", "a/b", "127.1", "1.1.1.1", "a.1", "a.0x1", "1",
            String(repeating: "a", count: 64), String(repeating: "a.", count: 126) + "aa",
        ])
    func noHosts(text: String) {
        #expect(HostName(text: text) == nil)
    }

    @Test("a host name may have 253 characters")
    func longest() {
        #expect(HostName(text: String(repeating: "a.", count: 126) + "a") != nil)
    }

    @Test(
        "a web address has a host, a port and a path",
        arguments: [
            ("http://example.com/", "example.com", 80, "/"), ("http://example.com", "example.com", 80, "/"),
            ("http://Example.com:8080/a?b=c", "example.com", 8080, "/a?b=c"), ("http://1.2.3.4/x", "1.2.3.4", 80, "/x"),
            ("http://[2001:DB8::1]:81/", "2001:db8::1", 81, "/"), ("http://[::1]", "::1", 80, "/"),
            ("http://a/%20@:", "a", 80, "/%20@:"),
        ] as [(String, String, UInt16, String)])
    func pages(text: String, host: String, port: UInt16, path: String) throws {
        let page = try page(text)
        switch page.host {
        case .address(let address): #expect(address.description == host)
        case .name(let name): #expect(name.text == host)
        }
        #expect(page.port == port)
        #expect(page.path == path)
        #expect(page.description == text)
    }

    @Test(
        "invalid web addresses are refused",
        arguments: [
            "", "example.com", "https://example.com/", "HTTP://example.com/", "http://", "http:///", "http://:80/",
            "http://a:0/", "http://a:/", "http://a:80:80/", "http://user@a/", "http://a/#b", "http://a /", "http://a/ ",
            "http://a/\r\nX: y", "http://a/é", "http://::1/", "http://[1.2.3.4]/", "http://[::1/", "http://[]/",
            "http://127.1/", "http://a/" + String(repeating: "b", count: 2048),
        ])
    func noPages(text: String) {
        #expect(WebAddress(text: text) == nil)
    }
}
