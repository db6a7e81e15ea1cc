// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

extension LinuxTAPHost {
    private static let path = "/proc/sys/net/ipv4/ip_forward"

    /// See ``TAPHost/isForwarding()``.
    package func isForwarding() throws(TAPError) -> Bool {
        // Unsafe: the path outlives the call.
        let descriptor = unsafe open(Self.path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .failed(.readingForwarding, errno: errno) }
        defer { close(descriptor) }
        var byte: UInt8 = 0
        // Unsafe: one byte is read into one byte.
        guard unsafe read(descriptor, &byte, 1) == 1 else { throw .failed(.readingForwarding, errno: errno) }
        return byte != UInt8(ascii: "0")
    }

    /// See ``TAPHost/checkForwardingIsOurs()``.
    package func checkForwardingIsOurs() throws(TAPError) {
        close(try openForwarding())
    }

    /// See ``TAPHost/setForwarding(_:)``.
    package func setForwarding(_ isOn: Bool) throws(TAPError) {
        let descriptor = try openForwarding()
        defer { close(descriptor) }
        var byte = UInt8(ascii: isOn ? "1" : "0")
        // Unsafe: one byte is written from one byte.
        guard unsafe write(descriptor, &byte, 1) == 1 else { throw .failed(.settingForwarding, errno: errno) }
    }

    private func openForwarding() throws(TAPError) -> Int32 {
        // Unsafe: the path outlives the call.
        let descriptor = unsafe open(Self.path, O_WRONLY | O_CLOEXEC)
        guard descriptor < 0 else { return descriptor }
        switch errno {
        // Containers mount /proc/sys read-only, whatever their privileges.
        case EROFS: throw .forwardingReadOnly
        case EACCES, EPERM: throw .notPermitted
        case let error: throw .failed(.settingForwarding, errno: error)
        }
    }
}
