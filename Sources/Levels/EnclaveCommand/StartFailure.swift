// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import EnclaveCore
import Glibc
package import ProcessStart
import SecretMemory
import Settings

/// Why an enclave does not start: one sentence, with the remedy if there is one, and the exit code.
package struct StartFailure: Error {
    let message: String
    let status: ExitStatus

    package init(_ message: String, _ status: ExitStatus) {
        self.message = message
        self.status = status
    }

    /// The executable could not be hashed.
    package static let executableUnreadable = StartFailure(
        """
        the running executable could not be read; check that /proc is mounted, and that this user can read the \
        executable
        """, .internalFailure)

    init(_ failure: EnclaveSocket.Failure, path: String) {
        switch failure {
        case .pathTooLong:
            self.init("ENCLAVE_SOCKET \(path) is too long for a Unix socket (107 bytes)", .misuse)
        case .directoryUnusable(let errno):
            self.init(
                "the directory of \(path) cannot be used: \(SystemError(errno)); create it, or change ENCLAVE_SOCKET",
                .socketBlocked)
        case .directoryUnsafe:
            self.init(
                "the directory of \(path) must belong to this user or to root, and others must not be able to write to "
                    + "it (or it must be sticky, as /tmp is)",
                .notPermitted
            )
        case .lockUnsafe:
            self.init("\(path).lock must be a regular file that belongs to this user; remove it", .notPermitted)
        case .notPermitted(let errno):
            self.init(
                "no permission to create \(path) or \(path).lock: \(SystemError(errno)); give this user write "
                    + "access to the directory, or change ENCLAVE_SOCKET", .notPermitted)
        case .alreadyServed:
            self.init(
                "another enclave is running on \(path); change ENCLAVE_SOCKET, or stop that enclave, which "
                    + "erases its key", .alreadyServed)
        case .notASocket:
            self.init("\(path) exists but is not a socket; remove it, or change ENCLAVE_SOCKET", .socketBlocked)
        case .foreignOwner(let uid):
            self.init("\(path) belongs to uid \(uid); remove it, or change ENCLAVE_SOCKET", .notPermitted)
        case .groupRefused(let errno):
            self.init(
                "\(path) cannot be assigned to the group in ENCLAVE_SOCKET_GROUP: \(SystemError(errno)); add "
                    + "this user to the group", .notPermitted)
        case .failed(let errno):
            self.init("listening on \(path) failed: \(SystemError(errno))", .socketBlocked)
        }
    }

    init(_ failure: ProcessProtection.Failure) {
        switch failure {
        case .unknownUser:
            self.init("the user in ENCLAVE_USER does not exist on this machine", .misuse)
        case .unknownGroup:
            self.init("the group in ENCLAVE_SOCKET_GROUP does not exist on this machine", .misuse)
        case .userNotChanged(let errno):
            self.init(
                "switching to ENCLAVE_USER failed (start the enclave as root): \(SystemError(errno))", .notPermitted)
        case .dumpable:
            self.init(
                """
                core files and memory dumps of this process could not be disabled; if the enclave runs in a container \
                or sandbox, allow it to set resource limits and to use prctl
                """, .protectionMissing)
        case .newPrivileges(let errno):
            self.init(
                """
                failed to set no_new_privs: \(SystemError(errno)); if the enclave runs in a container or sandbox, \
                allow it to use prctl
                """, .protectionMissing)
        case .standardInput:
            self.init("standard input could not be closed", .internalFailure)
        case .library:
            self.init("libsodium or libcrypto could not be initialized", .internalFailure)
        }
    }

    init(notLocked bytes: Int, errno: Int32) {
        // The errors of mlock(2) beyond the limit; libsodium does not report which one.
        let isLimit = [0, ENOMEM, EPERM, EAGAIN].contains(errno)
        let remedy =
            isLimit
            ? "raise the locked memory limit, for example with `ulimit -l 16384` or LimitMEMLOCK=16M"
            : "this kernel cannot keep memory out of swap, core files and child processes; use another kernel"
        let size = max(1, bytes / 1024)
        self.init(
            "\(size) KiB of memory could not be locked (\(SystemError(errno))): \(remedy)", .protectionMissing)
    }

    init(_ failure: SecretMemoryError) {
        if case .notLocked(let bytes, let errno) = failure {
            self.init(notLocked: bytes, errno: errno)
        } else {
            self.init(
                "failed to allocate memory for secrets; check the free memory and the limits in `ulimit -a`",
                .internalFailure)
        }
    }
}
