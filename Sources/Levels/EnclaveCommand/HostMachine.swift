// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import EnclaveCore
import Glibc
import ProcessStart
import Protocol
import Settings

/// The host of the virtual machine in which an enclave is alone.
///
/// Nobody sees the console of a Nitro enclave that is not in debug mode. So standard error goes to the gateway.
struct HostMachine {
    /// The parent instance of a Nitro enclave, and the host of any other virtual machine.
    private static let contexts: (nitro: UInt32, other: UInt32) = (3, 2)
    /// `nitro-cli` waits here for a byte, and ends an enclave that does not send it.
    private static let heartbeatPort: UInt32 = 9000
    private static let heartbeat: UInt8 = 0xB7
    private static let heartbeatMilliseconds: Int32 = 5000
    /// How long a failed enclave waits for a gateway, if its machine outlives it.
    private static let goodbyeMilliseconds: Int32 = 1000

    /// The host's context identifier.
    let context: UInt32
    /// nil if the machine has no vsock; standard error then stays as it is.
    private let log: LogRelay?

    /// Sends the heartbeat, and keeps all that is written to standard error for the gateway. nil for a Unix socket.
    init?(of socket: EnclaveAddress, _ policy: EnclavePolicy) {
        guard case .port(let logPort) = socket.log else { return nil }
        // Elsewhere than on Nitro, the heartbeat waits for its whole time limit. Production sends it even without a
        // security module, so that it can report that.
        let mayBeNitro = unsafe access("/dev/nsm", F_OK) == 0 || policy.mode != .development
        context = mayBeNitro && Self.sendHeartbeat() ? Self.contexts.nitro : Self.contexts.other
        log = try? LogRelay(entrance: VsockEntrance(port: logPort, host: context))
        if let log { dup2(log.input, STDERR_FILENO) }
    }

    /// - Returns: whether the parent of a Nitro enclave listens.
    private static func sendHeartbeat() -> Bool {
        let connection = renclave_connect_vsock(contexts.nitro, heartbeatPort, heartbeatMilliseconds)
        guard connection >= 0 else { return false }
        var byte = heartbeat
        if unsafe write(connection, &byte, 1) == 1 { unsafe _ = read(connection, &byte, 1) }
        close(connection)
        return true
    }

    /// Lets gateways read the log. This is the last step of the start that can fail.
    func serveLog() throws(StartFailure) {
        do {
            try log?.start()
        } catch {
            throw StartFailure(
                "a thread could not be started; check the limits on processes and memory", .internalFailure)
        }
    }

    /// Repeats the last words on the console, and waits until a gateway has read them. A machine ends with its first
    /// process, so that one waits without a limit. It holds no key.
    func sayGoodbye(_ lastWords: String) {
        guard let log else { return }
        unsafe _ = write(STDOUT_FILENO, lastWords, lastWords.utf8.count)
        log.finish(waiting: getpid() == 1 ? nil : Self.goodbyeMilliseconds)
    }
}
