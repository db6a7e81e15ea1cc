// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc

/// The host of the virtual machine in which an enclave is alone.
///
/// Nobody sees the console of a Nitro enclave that is not in debug mode. So standard error goes to the host, on a
/// connection that exists before the sandbox forbids new ones.
struct HostMachine {
    /// The parent instance of a Nitro enclave, and the host of any other virtual machine.
    private static let contexts: (nitro: UInt32, other: UInt32) = (3, 2)
    /// `nitro-cli` waits here for a byte, and ends an enclave that does not send it.
    private static let heartbeatPort: UInt32 = 9000
    private static let heartbeat: UInt8 = 0xB7
    /// Where the gateway listens for what the enclave says.
    private static let reportPort: UInt32 = 9001
    private static let milliseconds: Int32 = 500

    /// The host's context identifier.
    let context: UInt32

    /// Sends the heartbeat, which only the parent of a Nitro enclave answers, and connects standard error if the host
    /// listens.
    init() {
        // Elsewhere than on Nitro, the heartbeat waits for its whole time limit. A machine without
        // a security module saves that if its host listens.
        if unsafe access("/dev/nsm", F_OK) != 0, Self.report(to: Self.contexts.other) {
            context = Self.contexts.other
            return
        }
        let connection = renclave_connect_vsock(Self.contexts.nitro, Self.heartbeatPort, Self.milliseconds)
        context = connection >= 0 ? Self.contexts.nitro : Self.contexts.other
        if connection >= 0 {
            var byte = Self.heartbeat
            if unsafe write(connection, &byte, 1) == 1 { unsafe _ = read(connection, &byte, 1) }
            close(connection)
        }
        _ = Self.report(to: context)
    }

    private static func report(to context: UInt32) -> Bool {
        let report = renclave_connect_vsock(context, reportPort, milliseconds)
        guard report >= 0 else { return false }
        dup2(report, STDERR_FILENO)
        close(report)
        return true
    }

    /// Waits until the host has read the last words, because the machine ends with this process.
    func sayGoodbye() {
        guard shutdown(STDERR_FILENO, Int32(SHUT_WR)) == 0 else { return }
        var byte: UInt8 = 0
        unsafe _ = read(STDERR_FILENO, &byte, 1)
    }
}
