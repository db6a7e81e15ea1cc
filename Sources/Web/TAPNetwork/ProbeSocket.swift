// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CNetwork
import Glibc

/// A socket of a probe. It never blocks; callers wait with a deadline. It is a class because several can be waited for
/// at once; the last reference closes it.
final class ProbeSocket {
    private let descriptor: Int32

    /// Takes over a non-blocking descriptor and closes it at the end. Throws the matching failure if the number is a
    /// negated `errno`.
    init(owning descriptor: Int32) throws(ProbeFailure) {
        guard descriptor >= 0 else { throw ProbeFailure(errno: -descriptor) }
        self.descriptor = descriptor
    }

    deinit {
        close(descriptor)
    }

    static func echo(to address: IPAddress) throws(ProbeFailure) -> ProbeSocket {
        let socket = try ProbeSocket(owning: renclave_network_open_echo(address.isIPv6 ? 1 : 0))
        try socket.connect(to: Endpoint(address: address, port: 0))
        return socket
    }

    static func datagram(to endpoint: Endpoint) throws(ProbeFailure) -> ProbeSocket {
        let socket = try ProbeSocket(owning: renclave_network_open_datagram(endpoint.address.isIPv6 ? 1 : 0))
        try socket.connect(to: endpoint)
        return socket
    }

    /// Starts to connect; ``takeFailure()`` returns the result once the socket is ready for output.
    static func stream(to endpoint: Endpoint) throws(ProbeFailure) -> ProbeSocket {
        let socket = try ProbeSocket(owning: renclave_network_open_stream(endpoint.address.isIPv6 ? 1 : 0))
        try socket.connect(to: endpoint)
        return socket
    }

    private func connect(to endpoint: Endpoint) throws(ProbeFailure) {
        let bytes = endpoint.address.bytes
        // Unsafe: C call; the array outlives it, and the call gets its length.
        let error = unsafe renclave_network_connect(descriptor, bytes, bytes.count, endpoint.port)
        guard error == 0 || error == EINPROGRESS else { throw ProbeFailure(onTheWay: error) }
    }

    /// The error that the kernel or a router reported since the last call; nil for none.
    func takeFailure() -> ProbeFailure? {
        let error = renclave_network_take_error(descriptor)
        return error == 0 ? nil : ProbeFailure(onTheWay: error)
    }
}

// MARK: Bytes

extension ProbeSocket {
    /// Sends as many bytes as there is room for, possibly none.
    func send(_ bytes: some Collection<UInt8>) throws(ProbeFailure) -> Int {
        let bytes = Array(bytes)
        while true {
            // Unsafe: C call; the array outlives it, and the call gets its length.
            let count = unsafe Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL))
            if count >= 0 { return count }
            switch errno {
            case EINTR: continue
            case EAGAIN: return 0
            default: throw ProbeFailure(onTheWay: errno)
            }
        }
    }

    /// A datagram or received stream bytes: at most `limit` bytes, and empty at the end of a stream. Nil if there is
    /// nothing to read.
    func receive(limit: Int) throws(ProbeFailure) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: limit)
        while true {
            // Unsafe: C call; the buffer outlives it, and the call gets its length.
            let count = unsafe bytes.withUnsafeMutableBytes { unsafe recv(descriptor, $0.baseAddress, $0.count, 0) }
            if count >= 0 { return Array(bytes.prefix(count)) }
            switch errno {
            case EINTR: continue
            case EAGAIN: return nil
            default: throw ProbeFailure(errno: errno)
            }
        }
    }

    /// The same for a netlink socket, where a truncated datagram is an error.
    func receiveFromKernel(limit: Int) throws(ProbeFailure) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: limit)
        // Unsafe: C call; the buffer outlives it, and the call gets its length.
        let count = unsafe bytes.withUnsafeMutableBytes {
            unsafe renclave_network_receive_route(descriptor, $0.baseAddress, $0.count)
        }
        if count >= 0 { return Array(bytes.prefix(count)) }
        let error = Int32(-count)
        guard error == EAGAIN || error == EINTR else { throw ProbeFailure(errno: error) }
        return nil
    }
}

// MARK: Waiting

extension ProbeSocket {
    /// The events to wait for. An error ends either wait.
    enum Event {
        case input, output

        var bits: Int16 {
            switch self {
            case .input: Int16(POLLIN)
            case .output: Int16(POLLOUT)
            }
        }
    }

    /// False at the deadline, even if there is something to read: a flood must not delay the end.
    func isReady(for event: Event, until deadline: Deadline) -> Bool {
        !Self.ready([self], for: event, until: deadline).isEmpty
    }

    /// Waits until at least one socket is ready; returns the positions of all that are ready, or none at the deadline.
    static func ready(_ sockets: [ProbeSocket], for event: Event, until deadline: Deadline) -> [Int] {
        var entries = sockets.map { pollfd(fd: $0.descriptor, events: event.bits, revents: 0) }
        while deadline.remaining > .zero {
            // Unsafe: C call; the array outlives it, and the call gets its length.
            let count = unsafe poll(&entries, nfds_t(entries.count), deadline.milliseconds)
            if count > 0 { return entries.indices.filter { entries[$0].revents != 0 } }
            // Any failure other than a signal is permanent, so trying again would never end.
            if count < 0, errno != EINTR { break }
        }
        return []
    }
}
