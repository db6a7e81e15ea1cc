// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Dispatch
import Synchronization
import Testing

@testable import HostGateway

@Suite("addresses behind the host names of peers")
struct PeerDirectoryTests {
    private struct Fixed: NameResolver {
        let found: [String]

        func addresses(of name: String) async -> [String] {
            name == "fleet" ? found : []
        }
    }

    private func endpoints(_ text: String, _ found: [String]) async throws -> [PeerEndpoint] {
        let peer = try #require(PeerAddress(text: text))
        return await PeerDirectory(peers: [peer], resolver: Fixed(found: found)).endpoints(of: [peer])
    }

    @Test("a name gives all its addresses, each once, in order")
    func several() async throws {
        let endpoints = try await endpoints("http://fleet:80", ["10.0.0.2", "::1", "10.0.0.1", "10.0.0.2"])
        #expect(endpoints.map(\.url) == ["http://10.0.0.2:80", "http://[::1]:80", "http://10.0.0.1:80"])
        #expect(endpoints.map(\.peer.authority) == ["fleet:80", "fleet:80", "fleet:80"])
        #expect("\(endpoints[1])" == "http://fleet:80 at ::1")
    }

    @Test("IP addresses are not resolved, and keep their order")
    func numeric() throws {
        let texts = ["http://[::1]:80", "http://fleet:80", "http://127.0.0.1:80", "http://127.0.0.1:81"]
        let peers = texts.compactMap { PeerAddress(text: $0) }
        let directory = PeerDirectory(peers: peers, resolver: Fixed(found: []))
        #expect(directory.named.map { $0.map { "\($0)" } } == [["http://fleet:80"]])
        #expect(directory.numbered.map(\.url) == [texts[0], texts[2], texts[3]])
        #expect(directory.numbered.map { "\($0)" } == [texts[0], texts[2], texts[3]])
    }

    @Test("a name with several ports is resolved once")
    func ports() async throws {
        let peers = ["http://fleet:80", "http://other:80", "http://fleet:81"].compactMap { PeerAddress(text: $0) }
        let directory = PeerDirectory(peers: peers, resolver: Fixed(found: ["10.0.0.1", "::1"]))
        #expect(directory.named == [[peers[0], peers[2]], [peers[1]]])
        let endpoints = await directory.endpoints(of: directory.named[0])
        #expect(
            endpoints.map(\.url)
                == ["http://10.0.0.1:80", "http://10.0.0.1:81", "http://[::1]:80", "http://[::1]:81"])
    }

    @Test("a name that doesn't resolve is still a peer, without an address to connect to")
    func nowhere() async throws {
        let endpoints = try await endpoints("http://other:80", ["10.0.0.1"])
        #expect(endpoints.map(\.description) == ["http://other:80"])
        #expect(endpoints.allSatisfy { $0.origin == nil })
    }

    @Test("lookups of one name that overlap share one query, and all get its addresses")
    func overlapping() async throws {
        let mayFinish = DispatchSemaphore(value: 0)
        let queries = Atomic(0)
        let resolver = SystemResolver { _ in
            mayFinish.wait()
            return ["10.0.0.\(queries.add(1, ordering: .relaxed).newValue)"]
        }
        let requests = (0..<3).map { _ in resolver.request("fleet") }
        mayFinish.signal()
        for request in requests { #expect(try await request.value() == ["10.0.0.1"]) }
        mayFinish.signal()
        #expect(try await resolver.request("fleet").value() == ["10.0.0.2"])
    }

    private struct Hanging: NameResolver {
        func addresses(of name: String) async -> [String] {
            (try? await Awaited<[String]>().value()) ?? []
        }
    }

    @Test("a name whose lookup never ends is unresolved, and hides no other peer")
    func hanging() async {
        let peers = ["http://dead:80", "http://10.0.0.1:80"].compactMap { PeerAddress(text: $0) }
        let endpoints = await PeerDirectory(peers: peers, resolver: Hanging()).endpoints(waiting: .zero)
        #expect(endpoints.map(\.description) == ["http://10.0.0.1:80", "http://dead:80"])
    }

    @Test("an instance that PEERS has twice is listed once")
    func twice() async {
        let peers = ["http://fleet:80", "http://10.0.0.1:80"].compactMap { PeerAddress(text: $0) }
        let directory = PeerDirectory(peers: peers, resolver: Fixed(found: ["10.0.0.1", "10.0.0.2"]))
        #expect(await directory.endpoints(waiting: .seconds(600)).map(\.address) == ["10.0.0.1", "10.0.0.2"])
    }

    @Test("only the first 64 addresses of a name are used")
    func bounded() async throws {
        let found = (0..<200).map { "10.0.0.\($0)" }
        #expect(try await endpoints("http://fleet:80", found).map(\.address) == Array(found.prefix(64)))
    }

    @Test("the system resolves localhost, several times")
    func system() async {
        let resolver = SystemResolver()
        for _ in 0..<2 {
            let found = await resolver.addresses(of: "localhost")
            #expect(!found.isEmpty && Set(found).isSubset(of: ["127.0.0.1", "::1"]))
        }
        // Longer than any valid name, so the resolver fails without asking a server.
        #expect(await resolver.addresses(of: String(repeating: "a.", count: 600)).isEmpty)
    }
}
