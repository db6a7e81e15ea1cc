// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import TAPNetwork

/// Sockets on 127.0.0.1 for test servers.
enum LoopbackSocket {
    struct Failure: Error {
        let errno: Int32
    }

    enum Kind {
        case datagram, stream
    }

    /// A socket on an unused port; a stream socket does not listen yet, so its port is closed.
    static func bound(_ kind: Kind) throws -> (descriptor: Int32, endpoint: Endpoint) {
        let type = kind == .datagram ? SOCK_DGRAM : SOCK_STREAM
        let descriptor = socket(AF_INET, Int32(type.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw Failure(errno: errno) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        // Unsafe: the structure outlives the call, which gets its length.
        let result = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard result == 0, let loopback = IPAddress(bytes: [127, 0, 0, 1]) else { throw Failure(errno: errno) }
        return (descriptor, Endpoint(address: loopback, port: UInt16(bigEndian: name(of: descriptor).sin_port)))
    }

    /// The address of a socket.
    static func name(of descriptor: Int32) -> sockaddr_in {
        var address = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // Unsafe: as above.
        _ = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe getsockname(descriptor, $0, &length)
            }
        }
        return address
    }

    /// The next datagram and its sender; nil if the socket no longer works.
    static func receive(_ descriptor: Int32) -> (bytes: [UInt8], sender: sockaddr_in)? {
        var bytes = [UInt8](repeating: 0, count: 2048)
        var sender = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // Unsafe: as above, and the same for the buffer.
        let count = unsafe withUnsafeMutablePointer(to: &sender) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { name in
                unsafe bytes.withUnsafeMutableBytes {
                    unsafe recvfrom(descriptor, $0.baseAddress, $0.count, 0, name, &length)
                }
            }
        }
        return count >= 0 ? (Array(bytes.prefix(count)), sender) : nil
    }

    static func send(_ bytes: [UInt8], from descriptor: Int32, to receiver: sockaddr_in) {
        // Unsafe: as above.
        _ = unsafe withUnsafePointer(to: receiver) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe sendto(descriptor, bytes, bytes.count, 0, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }
}
