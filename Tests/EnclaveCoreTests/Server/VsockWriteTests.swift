// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import SecretMemory
import Testing

@testable import EnclaveCore

@Suite("the enclave's writes to vsock")
struct VsockWriteTests {
    private let bytes = (0..<70_000).map { UInt8($0 % 251) }
    /// Each write to one of them is one message at the other.
    private let pair: (own: Int32, other: Int32)

    init() throws {
        var pair: [Int32] = [-1, -1]
        try #require(unsafe socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue), 0, &pair) == 0)
        self.pair = (pair[0], pair[1])
    }

    @Test("a large answer arrives whole, in writes of at most 28 KiB")
    func answer() throws {
        defer { close(pair.other) }
        var state = Outbox.State(descriptor: pair.own, memory: LockedBuffer(try SecretBuffer(count: 32 * 1024)))
        state.append(bytes.span)
        state.flush()
        close(pair.own)
        var received: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: bytes.count)
        while case let count = unsafe read(pair.other, &buffer, buffer.count), count > 0 {
            #expect(count <= 28 * 1024)
            received += buffer.prefix(count)
        }
        let isSame = received == bytes
        #expect(isSame)
    }
}
