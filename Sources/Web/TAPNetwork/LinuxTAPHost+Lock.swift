// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

extension LinuxTAPHost {
    /// Represents this process's network namespace: the same file for all processes in it, whatever their file systems.
    private static let namespace = "/proc/self/ns/net"
    private static let napMicroseconds: UInt32 = 10_000

    /// See ``TAPHost/locked(_:)``. The lock ends with the process, and leaves no file behind.
    package func locked<Value>(_ body: () throws(TAPError) -> Value) throws(TAPError) -> Value {
        // Unsafe: the path outlives the call.
        let descriptor = unsafe open(Self.namespace, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .failed(.locking, errno: errno) }
        defer { close(descriptor) }
        try lock(descriptor)
        return try body()
    }

    private func lock(_ descriptor: Int32) throws(TAPError) {
        let deadline = Deadline.after(patience)
        while flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            switch errno {
            case EINTR: continue
            case EWOULDBLOCK:
                // A blocking lock could wait forever, because any process in the namespace can hold it.
                guard deadline.remaining > .zero else { throw .busy }
                usleep(Self.napMicroseconds)
            case let error: throw .failed(.locking, errno: error)
            }
        }
    }
}
