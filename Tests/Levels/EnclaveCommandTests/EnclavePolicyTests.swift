// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import EnclaveCore
import Testing

/// PCR1 of a development enclave is calculated from these texts, so a change alters its measurements.
@Suite("measured text of policies")
struct EnclavePolicyTests {
    struct Golden: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let policy: EnclavePolicy
        let text: String
    }

    private static let goldens = [
        Golden(
            testDescription: "development", policy: .development,
            text:
                "{\"attestation\":\"emulated\",\"mode\":\"development\",\"refusesSteeringEnvironment\":false,"
                + "\"rules\":{"
                + "\"fixesManifest\":false,\"refusesDebugEnclaves\":false,\"requiresApprovals\":false,"
                + "\"requiresChallenge\":false,\"requiresCommitments\":false,\"requiresExportApprovals\":false,"
                + "\"requiresRole\":false,"
                + "\"requiresSealedShares\":false,\"requiresSigningRules\":false,"
                + "\"sealsSeeds\":false},\"trustedRoot\":\"own\"}"),
        Golden(
            testDescription: "a rehearsal", policy: EnclavePolicy.development.rehearsingProduction,
            text:
                "{\"attestation\":\"emulated\",\"mode\":\"development\",\"refusesSteeringEnvironment\":false,"
                + "\"rules\":{"
                + "\"fixesManifest\":true,\"refusesDebugEnclaves\":true,\"requiresApprovals\":true,"
                + "\"requiresChallenge\":true,\"requiresCommitments\":true,\"requiresExportApprovals\":true,"
                + "\"requiresRole\":false,"
                + "\"requiresSealedShares\":true,\"requiresSigningRules\":true,"
                + "\"sealsSeeds\":true},\"trustedRoot\":\"own\"}"),
        Golden(
            testDescription: "production", policy: .production,
            text: "{\"attestation\":\"nitro\",\"mode\":\"production\",\"refusesSteeringEnvironment\":true,\"rules\":{"
                + "\"fixesManifest\":true,\"refusesDebugEnclaves\":true,\"requiresApprovals\":true,"
                + "\"requiresChallenge\":true,\"requiresCommitments\":true,\"requiresExportApprovals\":true,"
                + "\"requiresRole\":true,"
                + "\"requiresSealedShares\":true,\"requiresSigningRules\":true,"
                + "\"sealsSeeds\":true},"
                + "\"trustedRoot\":\"641a0321a3e244efe456463195d606317ed7cdcc3c1756e09893f3c68f79bb5b\"}"),
    ]

    @Test("each policy has the expected text", arguments: goldens)
    func golden(golden: Golden) {
        #expect(String(decoding: golden.policy.canonicalJSON, as: UTF8.self) == golden.text)
    }

    @Test("production trusts only the root of AWS, and development has no fixed root")
    func roots() {
        #expect(EnclavePolicy.production.trustedRoot == .awsNitro)
        #expect(EnclavePolicy.development.trustedRoot == nil)
    }
}
