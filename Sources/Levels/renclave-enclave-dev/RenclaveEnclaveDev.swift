// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import DevelopmentAttestation
import EmulatedAttestation
import EnclaveCommand
import EnclaveCore
import ProcessStart
import Protocol

/// The development enclave, which needs no special hardware. It is attested by a root whose key is public, or by a
/// private root that an operator created for a trial.
@main
enum RenclaveEnclaveDev {
    static func main() {
        EnclaveProcess.run(policy: .development) { executable, policy, rootFile throws(StartFailure) in
            let root = try root(rootFile)
            do {
                return try EmulatedSecurityModule(
                    root: root,
                    registers: EmulatedRegisters(
                        // Without a digest, the start fails right after this.
                        executableDigest: executable.sha256() ?? [UInt8](repeating: 0, count: 32),
                        policy: policy.canonicalJSON,
                        version: Version.product
                    ),
                    now: { WallClock.milliseconds() }
                )
            } catch {
                throw StartFailure("failed to start the emulated security module", .internalFailure)
            }
        }
    }

    private static func root(_ file: String?) throws(StartFailure) -> AttestationRoot {
        guard let file else { return .development }
        do {
            return try AttestationRoot(file: file)
        } catch {
            throw StartFailure("DEV_ATTESTATION_ROOT_FILE \(file) \(error.words)", .misuse)
        }
    }
}
