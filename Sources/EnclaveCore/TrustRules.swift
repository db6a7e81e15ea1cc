// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What must be proven before the enclave trusts another party. Production applies all rules, development none.
package struct TrustRules: Equatable, Sendable {
    /// Shares must be encrypted to the enclave's key and approved by their member; QuorumOS's approval of the
    /// manifest's hash alone does not count.
    package let requiresSealedShares: Bool

    /// A manifest must come with the commitments to its shares.
    package let requiresCommitments: Bool

    /// The manifest set's threshold must approve the manifest before a key is rebuilt.
    package let requiresApprovals: Bool

    /// The enclave never replaces its manifest with another one; it must be restarted.
    package let fixesManifest: Bool

    /// A document is fresh only if it answers a challenge of this enclave.
    package let requiresChallenge: Bool

    /// The quorum key is never given to an enclave in debug mode, whose memory can be read: its PCR0 to PCR2 are zero.
    package let refusesDebugEnclaves: Bool

    /// The quorum key is given only to an enclave with the same instance role (PCR3), and this enclave must have one.
    package let requiresRole: Bool

    /// Phrases are only given out encrypted to a key of the client.
    package let sealsSeeds: Bool
    /// The manifest set's threshold must approve each time that a derived phrase is given out.
    package let requiresExportApprovals: Bool
    /// Wallets sign, and are exported, only as rules of the members permit.
    package let requiresSigningRules: Bool

    /// No rule applies.
    package static let development = TrustRules(all: false)

    /// All rules apply.
    package static let production = TrustRules(all: true)

    /// All rules except the instance role, which needs hardware. No rule becomes looser.
    package var rehearsingProduction: TrustRules { TrustRules(all: true, requiresRole: requiresRole) }

    private init(all: Bool) {
        self.init(all: all, requiresRole: all)
    }

    private init(all: Bool, requiresRole: Bool) {
        requiresSealedShares = all
        requiresCommitments = all
        requiresApprovals = all
        fixesManifest = all
        requiresChallenge = all
        refusesDebugEnclaves = all
        self.requiresRole = requiresRole
        sealsSeeds = all
        requiresExportApprovals = all
        requiresSigningRules = all
    }
}
