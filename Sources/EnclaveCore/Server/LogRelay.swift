// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc
import Protocol

/// Serves the enclave's log to one gateway at a time.
///
/// The sandbox forbids connecting, so the gateway connects, and asks with one byte. Until then the lines wait in the
/// kernel's buffer of a socket pair. If that is full, further lines are dropped: a log must not stop the enclave.
package struct LogRelay: Sendable {
    /// Milliseconds that a gateway has to ask, and to close the connection after the last line.
    private static let patience: Int32 = 2000

    /// The descriptor for the lines.
    package let input: Int32
    private let lines: Int32
    private let entrance: any EnclaveEntrance

    /// - Throws: ``SystemFailure`` if the kernel has no Unix sockets.
    package init(entrance: any EnclaveEntrance) throws(SystemFailure) {
        var pair: [Int32] = [-1, -1]
        let type = SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue
        // The array has room for both descriptors.
        guard unsafe socketpair(AF_UNIX, Int32(type), 0, &pair) == 0 else { throw SystemFailure(errno: errno) }
        (input, lines) = (pair[0], pair[1])
        self.entrance = entrance
    }

    /// Serves the log on a thread of its own.
    package func start() throws(SystemFailure) {
        do {
            try PlainThread.start("log") { serve(waiting: nil) }
        } catch {
            throw SystemFailure(errno: error.errno)
        }
    }

    /// In place of ``start()``: ends the log, and returns when a gateway has read all of it.
    ///
    /// - Parameter milliseconds: how long to wait for a gateway; nil is without a limit.
    package func finish(waiting milliseconds: Int32?) {
        shutdown(input, Int32(SHUT_WR))
        serve(waiting: milliseconds)
    }

    private func serve(waiting milliseconds: Int32?) {
        while Self.firstReadable(of: [entrance.listener], within: milliseconds) != nil {
            let reader = renclave_accept(entrance.listener)
            guard reader >= 0 else {
                // Out of descriptors, the gateway stays in the queue, so wait instead of spinning.
                usleep(10_000)
                continue
            }
            defer { close(reader) }
            guard entrance.identify(reader).isAdmitted, renclave_set_timeouts(reader, Self.patience, 0) == 0,
                Self.readsByte(from: reader)
            else { continue }
            if relay(to: reader) { return }
        }
    }

    /// - Returns: true if the log has ended, false if the reader has left.
    private func relay(to reader: Int32) -> Bool {
        var buffer = [UInt8](repeating: 0, count: Limits.vsockWriteBytes)
        // A reader that has asked is readable only when it leaves. No call below gets a count above the buffer's.
        while Self.firstReadable(of: [reader, lines], within: nil) == lines {
            // Lines stay in the kernel until they are sent, so that the next reader gets the others.
            let count = unsafe recv(lines, &buffer, buffer.count, Int32(MSG_PEEK))
            guard count != 0 else {
                // The machine may end with this process, and take unread lines with it.
                shutdown(reader, Int32(SHUT_WR))
                _ = Self.readsByte(from: reader)
                return true
            }
            let sent = unsafe send(reader, buffer, max(count, 0), Int32(MSG_NOSIGNAL))
            guard sent > 0 else { return false }
            unsafe _ = read(lines, &buffer, sent)
        }
        return false
    }

    private static func readsByte(from descriptor: Int32) -> Bool {
        var byte: UInt8 = 0
        return unsafe read(descriptor, &byte, 1) == 1
    }

    private static func firstReadable(of descriptors: [Int32], within milliseconds: Int32?) -> Int32? {
        var events = descriptors.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while unsafe poll(&events, nfds_t(events.count), milliseconds ?? -1) < 0, errno == EINTR {}
        return events.first { $0.revents != 0 }?.fd
    }
}
