// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import TAPNetwork

/// A TCP port that never answers: it listens, but a connection that is never accepted fills its queue.
struct SilentPort {
    let endpoint: Endpoint
    private let listener: Int32
    private let caller: Int32

    init() throws {
        (listener, endpoint) = try LoopbackSocket.bound(.stream)
        (caller, _) = try LoopbackSocket.bound(.stream)
        var address = LoopbackSocket.name(of: listener)
        guard listen(listener, 0) == 0 else { throw LoopbackSocket.Failure(errno: errno) }
        // Unsafe: the structure outlives the call, which gets its length.
        let result = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe connect(caller, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard result == 0 else { throw LoopbackSocket.Failure(errno: errno) }
    }

    func close() {
        Glibc.close(caller)
        Glibc.close(listener)
    }
}
