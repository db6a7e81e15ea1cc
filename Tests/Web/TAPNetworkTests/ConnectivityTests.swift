// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing

@Suite("connectivity test")
struct ConnectivityTests {
    private static func targets(
        gateway: IPAddress? = nil, servers: [Endpoint] = [], name: HostName? = nil, page: WebAddress? = nil
    ) throws -> NetworkTargets {
        NetworkTargets(
            interface: .tap0, guest: try #require(InterfaceAddress(text: "192.168.100.2/24")), gateway: gateway,
            nameServers: servers, testAddress: gateway, testHostName: name, testPage: page
        )
    }

    @Test("parts without a target are skipped")
    func skipped() throws {
        let deadline = Deadline.after(.seconds(60))
        let test = ConnectivityTest(targets: try Self.targets(name: try hostName("example.com")))
        #expect(test.pingGateway(until: deadline) == nil)
        #expect(test.pingOutside(until: deadline) == nil)
        #expect(test.queryName(until: deadline) == nil)
        #expect(test.fetchPage(until: deadline) == nil)
    }

    @Test("each part tests its own target")
    func parts() throws {
        let web = try StreamServer(answer: "HTTP/1.1 200 OK\r\n\r\n")
        defer { web.stop() }
        let names = try DatagramServer { question in
            [NameAnswer(records: [.address([127, 0, 0, 1])]).bytes(to: question)]
        }
        defer { names.stop() }
        let deadline = Deadline.after(.seconds(60))
        let test = ConnectivityTest(
            targets: try Self.targets(
                gateway: try address("127.0.0.1"), servers: [names.endpoint], name: try hostName("example.com"),
                page: try page("http://web.example:\(web.endpoint.port)/")))
        // Loopback answers with both methods: by ICMP, or by its closed ports.
        #expect(try #require(test.pingGateway(until: deadline)).isSuccess)
        #expect(try #require(test.pingOutside(until: deadline)).isSuccess)
        #expect(try #require(test.queryName(until: deadline)).addresses.map(\.description) == ["127.0.0.1"])
        #expect(try #require(test.fetchPage(until: deadline)).status == 200)
    }
}
