// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOCore
import ProcessStart

/// Why there is no connection to the enclave, in words for the log.
package enum EnclaveConnectError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Nothing listens on the socket (yet).
    case noEnclave
    /// The socket's mode or group does not allow this user.
    case notPermitted
    /// The listening process runs as another user.
    case wrongOwner(uid: UInt32, expected: UInt32)
    /// The two processes have no protocol version in common.
    case noCommonVersion(enclave: ClosedRange<UInt16>)
    /// The enclave closed the connection, or did not answer the greeting in time.
    case noGreeting
    /// The monitor of the virtual machine found no listener on this port of the guest.
    case noPort(UInt32)
    /// The virtual machine, or its monitor, did not answer in time.
    case noMachine
    /// Another cause (errno).
    case system(errno: Int32)
    case other

    init(_ error: any Error) {
        switch error {
        case let known as EnclaveConnectError:
            self = known
        case let failure as IOError:
            switch failure.errnoCode {
            case 2, 104, 111: self = .noEnclave
            case 1, 13: self = .notPermitted
            default: self = .system(errno: failure.errnoCode)
            }
        case is ChannelError:
            self = .noGreeting
        default:
            self = .other
        }
    }

    package var description: String {
        switch self {
        case .noEnclave: "no enclave is listening on this socket"
        case .notPermitted:
            "permission denied when opening the socket: check ENCLAVE_SOCKET_GROUP and the socket's file mode"
        case .wrongOwner(let uid, let expected):
            "the process listening on this socket runs as uid \(uid) instead of \(expected): check ENCLAVE_UID"
        case .noCommonVersion(let range):
            "no common protocol version: the enclave supports versions \(range.lowerBound) to \(range.upperBound)"
        case .noGreeting:
            "the enclave did not accept the connection: check that it is running, and that ENCLAVE_ALLOWED_UIDS "
                + "allows this user"
        case .noPort(let port): "nothing in the virtual machine is listening on vsock port \(port)"
        case .noMachine: "the virtual machine is not responding"
        case .system(let errno): "\(SystemError(errno))"
        case .other: "the connection failed"
        }
    }
}
