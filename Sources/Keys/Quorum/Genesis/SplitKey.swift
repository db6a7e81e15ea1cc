// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory

/// A quorum key split among members: for each, the share that only they can decrypt.
package struct SplitKey: Sendable {
    /// In the order of the members.
    package let shares: [GenesisMemberOutput]

    /// Splits a key. The plain shares are erased when this returns.
    ///
    /// Before it returns anything, it checks that all shares lie on one polynomial of the threshold's degree and
    /// rebuild the key. QuorumOS has no such check.
    ///
    /// - Throws: ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``; anything else is an error in this program.
    package init(
        _ key: QuorumKeyPair, among members: CheckedMembers, entropy: EntropySource, memory: SecretSupply
    ) throws(QuorumError) {
        let plain = try key.withSeed { seed throws(QuorumError) in
            try ShareCollection.splitting(
                seed, count: members.keys.count, threshold: members.threshold, entropy: entropy, memory: memory)
        }
        try Self.check(plain, give: key, threshold: members.threshold, memory: memory)
        var shares: [GenesisMemberOutput] = []
        for (index, member) in members.set.members.enumerated() {
            shares.append(
                try plain.withShare(at: index) { share throws(QuorumError) in
                    try GenesisMemberOutput(
                        member: member,
                        encryptedShare: Envelope.seal(
                            share, to: members.keys[index], entropy: entropy, memory: memory),
                        shareHash: SHA512.digest(share)
                    )
                }
            )
        }
        self.shares = shares
    }

    private static func check(
        _ shares: borrowing ShareCollection,
        give key: QuorumKeyPair,
        threshold: Int,
        memory: SecretSupply
    ) throws(QuorumError) {
        guard shares.areConsistent(threshold: threshold) else { throw .badShare }
        let combined = try shares.combined(memory: memory)
        let isKey = combined.withBytes { combined in key.withSeed { ConstantTime.equal($0, combined) } }
        guard isKey else { throw .badShare }
    }
}
