// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import ProcessStart
package import Quorum
import Settings

/// The settings that a server's enclave must have.
package struct ServerSettings: Sendable {
    package let identityFile: String
    package let stateDirectory: String
    /// From `AUTO_UNLOCK`.
    package let level: ServerLevel

    init(_ settings: EnclaveSettings) throws(StartFailure) {
        guard let identityFile = settings.identityFile else {
            throw StartFailure(
                "MACHINE_IDENTITY_FILE is not set; create an identity with renclave server init NAME", .misuse)
        }
        guard let stateDirectory = settings.stateDirectory else {
            throw StartFailure(
                "STATE_DIRECTORY is not set; set it to a directory that only the enclave's user can write to", .misuse)
        }
        self.identityFile = identityFile
        self.stateDirectory = stateDirectory
        level = settings.level
    }
}

extension EnclaveSettings {
    /// On a server, only the kernel's separation of users keeps the gateway from the identity and the state.
    func requireSeparateUsers() throws(StartFailure) {
        guard case .unix = socket else {
            throw StartFailure(
                "ENCLAVE_SOCKET must be a path: a server's enclave needs a Unix socket to identify the gateway's user",
                .misuse
            )
        }
        guard getuid() != 0, geteuid() != 0 else {
            throw StartFailure(
                "a server's enclave must not run as root; start it as a dedicated user, or set ENCLAVE_USER",
                .notPermitted)
        }
        guard !allowedUsers.isEmpty, !allowedUsers.contains(geteuid()) else {
            throw StartFailure(
                "a gateway running as the enclave's user (uid \(geteuid())) could read the machine's identity; "
                    + "run the gateway as a different user, and list only that uid in ENCLAVE_ALLOWED_UIDS",
                .notPermitted)
        }
    }

    /// An operator who sets these expects a server. `STATE_DIRECTORY` alone passes, because systemd sets it too.
    func refuseSettingsOfServers() throws(StartFailure) {
        guard identityFile != nil || level == .unlocksItself else { return }
        let name = identityFile != nil ? Self.identityFile.name : Self.autoUnlock.name
        throw StartFailure("\(name) works only with renclave-enclave-server; run that executable, or unset it", .misuse)
    }
}
