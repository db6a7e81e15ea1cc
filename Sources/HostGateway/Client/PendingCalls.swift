// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import Protocol

/// The calls of one connection without an answer yet, and the bytes that wait to be sent.
struct PendingCalls {
    typealias Completion = (EnclaveCall.Outcome) -> Void

    struct Call {
        let begin: NIODeadline
        let timeout: TimeAmount
        let completion: Completion
    }

    private var calls: [UInt64: Call] = [:]
    private var outgoing = ByteBuffer()
    private(set) var outgoingFrames = 0

    var count: Int { calls.count }

    var outgoingBytes: Int { outgoing.readableBytes }

    mutating func add(_ identifier: UInt64, _ call: Call) {
        calls[identifier] = call
    }

    /// Appends a frame.
    mutating func append(_ header: FrameHeader, _ plain: [UInt8], _ secrets: [RedactedText]) {
        if outgoingBytes == 0 { outgoing = ByteBufferAllocator().buffer(capacity: 1024) }
        outgoingFrames += 1
        outgoing.writeBytes(header.bytes)
        outgoing.writeBytes(plain)
        for secret in secrets { outgoing.writeBytes(secret.bytes) }
    }

    /// Removes and returns all waiting bytes.
    mutating func takeOutgoing() -> ByteBuffer {
        outgoingFrames = 0
        return exchange(&outgoing, with: ByteBuffer())
    }

    /// Removes and returns the call of an answer; `nil` if no one waits for it.
    mutating func take(_ identifier: UInt64) -> Call? { calls.removeValue(forKey: identifier) }

    /// Removes and returns the calls whose time is over.
    mutating func takeExpired(at now: NIODeadline) -> [UInt64: Call] {
        let expired = calls.filter { $0.value.begin + $0.value.timeout <= now }
        for identifier in expired.keys { calls[identifier] = nil }
        return expired
    }

    /// Removes and returns all calls, after the connection was lost.
    mutating func takeAll() -> [Call] { Array(exchange(&self, with: PendingCalls()).calls.values) }
}
