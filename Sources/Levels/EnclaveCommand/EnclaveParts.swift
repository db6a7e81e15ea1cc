// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import EnclaveCore
import Primitives
import ProcessStart
import Protocol
import SecretMemory
import SeedWords
import Wallets

extension EnclaveProcess {
    /// What an enclave consists of, tested before the socket opens.
    struct Parts {
        private let vouched: VouchedEnclave
        private let entropy: EntropySource
        private let arena: SecretArena
        private let shelf: WalletShelf
        private let library = WordlistLibrary()

        /// Locks memory and runs the self-test. Most of it runs while the executable is being hashed.
        init(_ policy: EnclavePolicy, _ settings: EnclaveSettings, _ vouching: Vouching) throws(StartFailure) {
            let executable = RunningExecutable()
            do {
                arena = try SecretArena()
            } catch {
                throw StartFailure(error)
            }
            do {
                shelf = try WalletShelf(capacity: settings.openWallets)
            } catch {
                let failure = StartFailure(error)
                throw StartFailure("\(failure.message), or lower WALLET_CACHE", failure.status)
            }
            do {
                try SelfTest.run(arena: arena, entropy: EntropySource(), library: library)
            } catch {
                throw StartFailure(error)
            }
            EnclaveServer.prepare()
            vouched = try VouchedEnclave(
                policy, rootFile: settings.attestationRootFile, executable: executable, vouching)
            entropy = try vouched.entropySource()
            do {
                try SelfTest.run(vouched.module, measured: vouched.measurements, entropy: entropy)
            } catch {
                throw StartFailure(error)
            }
            do {
                // After the self-test, whose keys would use it up.
                try Enclave.reserveMemoryForKeys()
            } catch {
                throw StartFailure(error)
            }
        }

        func enclave(
            _ policy: EnclavePolicy,
            _ sandbox: EnclaveInfo.SandboxStatus,
            _ store: (any StateStore)?
        ) throws(StartFailure) -> Enclave {
            let identity = EnclaveIdentity(
                identifier: (0..<16).map { _ in UInt8.random(in: 0...255) },
                applicationHash: vouched.applicationHash,
                measurements: vouched.measurements,
                policy: policy,
                sandbox: sandbox
            )
            return Enclave(
                identity: identity,
                module: vouched.module,
                arena: arena,
                shelf: shelf,
                entropy: entropy,
                library: library,
                store: store,
                now: try vouched.clock(policy)
            )
        }
    }
}

extension StartFailure {
    fileprivate init(_ failure: SelfTest.Failure) {
        self.init("the self-test failed: \(failure.primitive)", .internalFailure)
    }
}
