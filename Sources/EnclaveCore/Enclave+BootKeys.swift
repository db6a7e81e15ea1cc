// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Protocol
import Quorum
package import SecretMemory

extension Enclave {
    /// Locks the memory for the keys that one enclave usually has in its life: the quorum key of a genesis, the setup
    /// key, the live key, and the provisioned key.
    ///
    /// - Throws: `SecretMemoryError.notLocked`.
    package static func reserveMemoryForKeys() throws(SecretMemoryError) {
        let pairs = Array(repeating: QuorumKeyPair.guardedBytes, count: 4)
        try GuardedMemory.reserve(pairs + [SeedDerivation.guardedBytes, WalletCache.guardedBytes])
    }

    /// Creates the keys for a boot instruction, not yet bound to a manifest.
    ///
    /// - Throws: a failure of the machine.
    func makeBootKeys() throws(EnclaveError) -> (keys: BootKeys, setup: QuorumKeyPair) {
        do throws(QuorumError) {
            let setup = try QuorumKeyPair.generate(from: entropy, memory: .arena(arena))
            let live = try QuorumKeyPair.generate(from: entropy, memory: .arena(arena))
            try live.prepareToSign()
            return (BootKeys(setup: setup, live: live, store: store), setup)
        } catch {
            throw EnclaveError(lower: error)
        }
    }

    /// The register values for a boot instruction, which bind the key in every document to the manifest.
    static func commitments(of keys: BootKeys, to manifestHash: [UInt8]) -> [(register: Int, data: [UInt8])] {
        let pairs: [(ManifestCommitment, QuorumKeyPair?)] = [(.setup, keys.setup), (.live, keys.live)]
        return pairs.compactMap { commitment, key in
            key.map { key in
                (
                    register: commitment.register,
                    data: commitment.commitment(manifestHash: manifestHash, ephemeralKey: key.publicKey.bytes)
                )
            }
        }
    }

    /// Stores a manifest and its keys in a state, enters its phase, and binds the keys in the registers.
    ///
    /// The registers come after everything that can fail, because a module cannot undo them.
    ///
    /// - Parameter holdings: with manifest and keys.
    /// - Throws: ``EnclaveError/Code/internalFailure`` if the module refuses; the state is then unchanged.
    func adopt(
        _ holdings: Holdings,
        entering phases: [Phase]
    ) throws(EnclaveError) -> @Sendable (inout State, Int64) throws(EnclaveError) -> Void {
        guard let keys = holdings.bootKeys, let hash = holdings.manifest?.checked.hash else {
            throw EnclaveError(.internalFailure)
        }
        let commitments = Self.commitments(of: keys, to: hash)
        return { [module] state, now throws(EnclaveError) in
            for phase in phases { try state.machine.enter(phase, at: now) }
            do throws(SecurityModuleError) {
                try module.commit(commitments)
            } catch {
                throw EnclaveError(module: error)
            }
            state.holdings = holdings
        }
    }
}
