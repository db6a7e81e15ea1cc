// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Glibc
import Logging
import NIOCore
import NIOPosix
import Protocol
import Settings
import Testing

@testable import HostGateway

@Suite("the gateway's writes to vsock")
struct VsockWriteTests {
    @Test(
        "large and small calls arrive whole and in order, in writes of at most 28 KiB",
        arguments: [EnclaveAddress.vsock(context: 16, port: 5000), .monitor(path: "/guest", port: 5000)])
    func pieces(address: EnclaveAddress) throws {
        // The link gets this socket in place of one to the address. Each write to it is one message.
        var pair: [Int32] = [-1, -1]
        try #require(unsafe socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue), 0, &pair) == 0)
        defer { close(pair[0]) }
        var limit = timeval(tv_sec: 60, tv_usec: 0)
        unsafe _ = setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let channel = try ClientBootstrap(group: eventLoop).withConnectedSocket(pair[1]).wait()
        defer { channel.close(promise: nil) }
        let link = EnclaveLink(
            eventLoop: eventLoop, metrics: EnclaveMetrics(registry: PrometheusRegistry()), logger: Logger(label: "test")
        )
        // More than the socket holds, so that later calls wait behind earlier ones.
        let payloads = ([100_000, 28 * 1024, 500_000] + Array(repeating: 1000, count: 100)).map { count in
            Payload(.loadRules, request: RulesText(json: (0..<count).map { UInt8($0 % 251) }))
        }
        try eventLoop.submit {
            let welcome = Welcome(
                version: Version.spoken.upperBound, spoken: Version.spoken, product: "", frameLimit: .max)
            link.didConnect(channel, to: address, welcome: welcome)
            for payload in payloads {
                let call = EnclaveCall(payload, timeout: .seconds(1)) { _ in throw EnclaveCallError.wrongAnswer }
                _ = link.start(call, requestIdentifier: "test") { _ in }
            }
        }.wait()

        let expected = try payloads.enumerated().flatMap { index, payload in
            let head = RequestHead(identifier: UInt64(index + 1), deadlineMilliseconds: 1000, requestIdentifier: "test")
            return try Message.request(head, payload).frame()
        }
        var received: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        while received.count < expected.count {
            let count = unsafe read(pair[0], &buffer, buffer.count)
            try #require((1...28 * 1024).contains(count))
            received += buffer.prefix(count)
        }
        let isSame = received == expected
        #expect(isSame)
    }
}
