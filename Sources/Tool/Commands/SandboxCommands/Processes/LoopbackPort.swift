// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session

/// Ports of 127.0.0.1 for the sandbox's servers.
enum LoopbackPort {
    /// Reserves a port until this process exits.
    ///
    /// The socket stays bound, but never listens. A server can then still listen on that port, while the kernel no
    /// longer hands it out as a free one, for example to another sandbox.
    ///
    /// - Parameter choice: the user's port and its option; nil for any free port.
    static func reserve(_ choice: (port: UInt16, option: String)? = nil) throws(CommandFailure) -> UInt16 {
        let descriptor = socket(AF_INET, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var isOn: CInt = 1
        // The pointer to the value is valid during the call.
        unsafe setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<CInt>.size))
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        address.sin_port = choice?.port.bigEndian ?? 0
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // Both structures have the same size, and the pointer is valid during the calls.
        let isBound = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { general in
                unsafe bind(descriptor, general, length) == 0 && getsockname(descriptor, general, &length) == 0
            }
        }
        if isBound { return UInt16(bigEndian: address.sin_port) }
        let code = errno
        guard let choice else { throw .system("The sandbox can't find a free port on 127.0.0.1", code) }
        throw .failed(
            CommandFailure.system("The sandbox can't listen on port \(choice.port)", code).sentence,
            hint: "Choose another port with \(choice.option), or omit that option to get a free one.")
    }
}
