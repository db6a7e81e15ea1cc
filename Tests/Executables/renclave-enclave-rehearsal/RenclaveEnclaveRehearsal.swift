// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import DevelopmentAttestation
import EmulatedAttestation
import EnclaveCommand
import EnclaveCore
import Glibc
import NitroAttestation
import Primitives
import ProcessStart
import Protocol
import TextFormats

/// An enclave for tests, with all of production's rules of trust under a root that the environment chooses.
///
/// `REHEARSAL_ROOT_FILE` is the file of the root, which is created if missing. If the machine has a security module, it
/// measures the enclave. Otherwise `REHEARSAL_PCR0` to `REHEARSAL_PCR3` are the registers in hexadecimal; missing ones
/// are those of a development enclave, and PCR3 is an invented role's.
@main
enum RenclaveEnclaveRehearsal {
    static func main() throws {
        let environment = ProcessEnvironment.variables()
        guard let file = environment["REHEARSAL_ROOT_FILE"] else {
            StandardError.write("REHEARSAL_ROOT_FILE is not set\n")
            exit(ExitStatus.misuse.rawValue)
        }
        let root = try AttestationRoot(file: file)
        let policy = EnclavePolicy(
            mode: .production,
            attestation: .emulated,
            trustedRoot: RootFingerprint(ofCertificate: root.certificate),
            rules: .production,
            refusesSteeringEnvironment: true,
            requiresSandbox: true
        )
        EnclaveProcess.run(policy: policy) { executable, policy, _ throws(StartFailure) in
            do throws(SecurityModuleError) {
                if let device = try? NSMCharacterDevice(opening: "/dev/nsm") {
                    return try NitroSecurityModule(SigningDevice(device: device, root: root))
                }
                guard let digest = executable.sha256() else { throw .failed }
                let measured = EmulatedRegisters(
                    executableDigest: digest, policy: policy.canonicalJSON, version: Version.product)
                return try EmulatedSecurityModule(
                    root: root, registers: registers(measured, environment), now: { WallClock.milliseconds() })
            } catch {
                throw StartFailure("the security module did not start: \(error)", .internalFailure)
            }
        }
    }

    private static func registers(
        _ measured: EmulatedRegisters, _ environment: [String: String]
    ) -> EmulatedRegisters {
        EmulatedRegisters(
            values: (0...3).map { index in
                environment["REHEARSAL_PCR\(index)"].flatMap { Hex.decode($0) }
                    ?? (index < 3 ? measured.values[index] : SHA384.digest(Array("a role".utf8)))
            })
    }
}
