// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// The calls of one connection without an answer yet, and the bytes that wait to be sent.
struct PendingCalls {
    typealias Completion = (EnclaveCall.Outcome) -> Void

    private struct Entry {
        let completion: Completion
        let deadline: NIODeadline
    }

    /// The maximum number of bytes that wait for an enclave that does not read.
    static let outgoingLimit = 8 * 1024 * 1024

    private var entries: [UInt64: Entry] = [:]
    private var outgoing = ByteBuffer()
    private var bytesInFlight = 0

    var count: Int { entries.count }

    /// Whether no bytes wait to be sent.
    var hasNothingToWrite: Bool { outgoing.readableBytes == 0 }

    /// Whether so many bytes are waiting that further frames are refused.
    var isFull: Bool { bytesInFlight + outgoing.readableBytes > Self.outgoingLimit }

    /// Registers a call.
    mutating func add(_ identifier: UInt64, deadline: NIODeadline, _ completion: @escaping Completion) {
        entries[identifier] = Entry(completion: completion, deadline: deadline)
    }

    /// Appends a frame.
    mutating func append(_ header: FrameHeader, _ plain: [UInt8], _ secrets: [RedactedText] = []) {
        if hasNothingToWrite { outgoing = ByteBufferAllocator().buffer(capacity: 512) }
        outgoing.writeBytes(header.bytes)
        outgoing.writeBytes(plain)
        for secret in secrets { outgoing.writeBytes(secret.bytes) }
    }

    /// Removes and returns all waiting bytes.
    mutating func takeOutgoing() -> ByteBuffer {
        let taken = outgoing
        outgoing = ByteBuffer()
        bytesInFlight += taken.readableBytes
        return taken
    }

    /// Records that bytes were sent.
    mutating func written(_ count: Int) {
        bytesInFlight -= count
    }

    /// Removes and returns the call of an answer; `nil` if no one waits for it.
    mutating func take(_ identifier: UInt64) -> Completion? {
        entries.removeValue(forKey: identifier)?.completion
    }

    /// Removes and returns the calls whose deadline has passed.
    mutating func takeExpired(at now: NIODeadline) -> [(identifier: UInt64, completion: Completion)] {
        let expired = entries.filter { $0.value.deadline <= now }
        for identifier in expired.keys { entries[identifier] = nil }
        return expired.map { ($0.key, $0.value.completion) }
    }

    /// Removes and returns all calls, after the connection was lost.
    mutating func takeAll() -> [Completion] {
        let all = entries.values.map(\.completion)
        self = PendingCalls()
        return all
    }
}
