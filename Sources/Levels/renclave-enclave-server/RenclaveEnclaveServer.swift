// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import EmulatedAttestation
import EnclaveCommand
import EnclaveCore
import Logging
import MachineIdentity
import ProcessStart
import Protocol
import Quorum
import SecretMemory
import StoredState

/// The production enclave of an ordinary server. It is attested by the identity of its machine, so the machine's root
/// user is trusted.
@main
struct RenclaveEnclaveServer: ServerMachine {
    private let settings: ServerSettings
    private let identity: ServerIdentity

    static func main() {
        EnclaveProcess.run(server: Self.self)
    }

    init(_ settings: ServerSettings) throws(StartFailure) {
        self.settings = settings
        do {
            identity = try ServerIdentity.read(file: settings.identityFile)
        } catch {
            throw StartFailure("MACHINE_IDENTITY_FILE \(settings.identityFile) \(error.words)", error.status)
        }
    }

    static func registers(of executable: RunningExecutable, level: ServerLevel) throws(StartFailure) -> [[UInt8]] {
        guard let digest = executable.sha256() else { throw .executableUnreadable }
        return EmulatedRegisters(
            executableDigest: digest, policy: EnclavePolicy.server.canonicalJSON, version: Version.product,
            level: level.pcr3
        ).values
    }

    func openState(logger: Logger) throws(StartFailure) -> any StateStore {
        let file: StateFile
        do {
            file = try StateFile(in: settings.stateDirectory)
        } catch {
            throw StartFailure("STATE_DIRECTORY \(settings.stateDirectory) \(error.words)", .notPermitted)
        }
        guard let cipher = try? stateCipher() else {
            throw StartFailure(
                "memory could not be locked; check the locked memory limit (ulimit -l)", .protectionMissing)
        }
        return ServerStore(on: file, cipher: cipher, root: identity.certificate, level: settings.level, logger: logger)
    }

    private func stateCipher() throws -> StateCipher {
        var key = try SecretBytes(guardedCount: identity.stateKey.count)
        identity.stateKey.withBytes { source in
            key.withMutableBytes { for index in source.indices { $0[index] = source[index] } }
        }
        return StateCipher(key: key)
    }

    func securityModule(for executable: RunningExecutable) throws(StartFailure) -> any SecurityModule {
        let registers = EmulatedRegisters(values: try Self.registers(of: executable, level: settings.level))
        do {
            return try EmulatedSecurityModule(
                root: identity.root, registers: registers, now: { WallClock.milliseconds() })
        } catch {
            throw StartFailure(
                "signing with the machine's identity failed; check the locked memory limit (ulimit -l)",
                .internalFailure)
        }
    }
}

extension IdentityError {
    fileprivate var status: ExitStatus {
        switch self {
        case .missing, .notAFile, .notAnIdentity, .unknownVersion, .damaged: .misuse
        case .unreadable, .foreignOwner, .openToOthers: .notPermitted
        case .memory: .protectionMissing
        }
    }
}
