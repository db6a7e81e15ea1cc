// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc
import Protocol
import SecretMemory
import Synchronization

/// The sending side of a connection: frames collect in locked memory and leave in as few writes as possible.
///
/// The connection's thread and the workers share it. After ``close()``, answers from workers are dropped and the memory
/// can serve the next connection.
final class Outbox: Sendable {
    /// The buffered bytes and the state of the peer.
    struct State: ~Copyable {
        let descriptor: Int32
        let memory: LockedBuffer
        var isClosed = false
        var filled = 0
        var isBroken = false

        /// Adds bytes, and writes when the buffer is full.
        mutating func append(_ bytes: borrowing Span<UInt8>) {
            var offset = 0
            while offset < bytes.count, !isBroken {
                if filled == memory.buffer.count { flush() }
                let part = min(bytes.count - offset, memory.buffer.count - filled)
                memory.buffer.withMutableBytes {
                    $0.copy(bytes.extracting(offset..<(offset + part)), at: filled)
                }
                filled += part
                offset += part
            }
        }

        /// Writes all buffered bytes; a peer that does not read them within the socket's timeout is dropped.
        mutating func flush() {
            let descriptor = descriptor
            let filled = filled
            guard filled > 0 else { return }
            if !isBroken {
                isBroken = memory.buffer.withBytes { !Self.writeAll($0.extracting(first: filled), to: descriptor) }
                if isBroken { shutdown(descriptor, Int32(SHUT_RDWR)) }
            }
            memory.buffer.wipe(0..<filled)
            self.filled = 0
        }

        private static func writeAll(_ bytes: borrowing Span<UInt8>, to descriptor: Int32) -> Bool {
            unsafe bytes.withUnsafeBytes { bytes in
                var offset = 0
                // The socket's timeout limits one call; this deadline also limits a peer that reads a little at a time.
                let deadline = ContinuousClock.now + .milliseconds(Limits.stopMilliseconds)
                while offset < bytes.count {
                    guard ContinuousClock.now < deadline else { return false }
                    guard let base = bytes.baseAddress else { return false }
                    let count = min(bytes.count - offset, Limits.vsockWriteBytes)
                    let written = unsafe Glibc.send(descriptor, base + offset, count, Int32(MSG_NOSIGNAL))
                    if written < 0 {
                        if errno == EINTR { continue }
                        return false
                    }
                    offset += written
                }
                return true
            }
        }
    }

    private let state: Mutex<State>

    init(descriptor: Int32, memory: LockedBuffer) {
        state = Mutex(State(descriptor: descriptor, memory: memory))
    }

    /// Whether the connection has not ended.
    var isOpen: Bool { state.withLock { !$0.isBroken } }

    /// Writes the buffered bytes, closes the descriptor and releases the memory.
    func close() {
        state.withLock { state in
            guard !state.isClosed else { return }
            state.flush()
            state.isClosed = true
            state.isBroken = true
            _ = Glibc.close(state.descriptor)
        }
    }

    /// Adds an answer.
    ///
    /// - Parameters:
    ///   - secretCount: the bytes that `secrets` will append, in the order of the message's fields.
    ///   - secrets: appends them, straight from locked memory.
    func send(
        _ message: Message,
        secretCount: Int = 0,
        secrets: (inout State) -> Void = { _ in }
    ) {
        guard let plain = try? message.encoded(secretCount: secretCount) else {
            // A mismatch between fields and secrets is an error in this program.
            let refusal = Payload(refusal: EnclaveError(.internalFailure))
            guard case .reply(let identifier, let payload) = message, payload != refusal else { return }
            return send(.reply(identifier: identifier, refusal))
        }
        let header = FrameHeader(plainCount: plain.count, secretCount: secretCount)
        state.withLock { state in
            guard !state.isBroken else { return }
            state.append(header.bytes.span)
            state.append(plain.span)
            secrets(&state)
        }
    }

    /// Writes the buffered bytes.
    func flush() {
        state.withLock { $0.flush() }
    }

    /// Ends the receiving direction; requests in progress are still answered.
    func stopReceiving() {
        state.withLock { state in
            guard !state.isClosed else { return }
            _ = shutdown(state.descriptor, Int32(SHUT_RD))
        }
    }
}
