// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import EnclaveCommand
import EnclaveCore
import NitroAttestation
import ProcessStart

/// The production enclave. It starts only with all of its protections.
@main
enum RenclaveEnclave {
    static func main() {
        EnclaveProcess.run(policy: .production) { _, _, _ throws(StartFailure) in
            do throws(SecurityModuleError) {
                return try NitroSecurityModule()
            } catch {
                throw StartFailure(words(error), .protectionMissing)
            }
        }
    }

    private static func words(_ error: SecurityModuleError) -> String {
        switch error {
        case .absent:
            "this machine has no Nitro Security Module (/dev/nsm). For development, use renclave-enclave-dev."
        case .unsigned:
            """
            the security module does not sign its documents, so no one could verify this enclave. QEMU's emulated \
            module never signs them
            """
        default:
            """
            the Nitro Security Module (/dev/nsm) does not work as AWS specifies; restart the enclave, and if this \
            happens again, use another instance
            """
        }
    }
}
