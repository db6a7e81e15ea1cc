// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory

/// The public result of creating, splitting and erasing a quorum key.
package struct Genesis: Sendable {
    /// QuorumOS's test message, signed by and encrypted to every new key.
    private static let testMessage = Array("qos-test-message".utf8)

    package let manifest: CheckedManifest
    /// In the layout that the plan requests.
    package let output: GenesisOutput
    package let commitments: ShareCommitments

    /// Runs the ceremony. The key and the shares are erased when this returns.
    ///
    /// - Throws: ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``; anything else is an error in this program.
    package init(_ plan: GenesisPlan, entropy: EntropySource, memory: SecretSupply) throws(QuorumError) {
        let key = try QuorumKeyPair.generate(from: entropy, memory: memory)
        let manifest = try plan.manifest(for: key.publicKey)
        let split = try SplitKey(key, among: plan.shareSet, entropy: entropy, memory: memory)
        self.manifest = manifest
        commitments = try ShareCommitments(to: split.shares.map(\.shareHash), of: manifest, key: key)
        output = try Self.output(of: key, split.shares, plan, entropy, memory)
    }

    private static func output(
        of key: QuorumKeyPair,
        _ members: [GenesisMemberOutput],
        _ plan: GenesisPlan,
        _ entropy: EntropySource,
        _ memory: SecretSupply
    ) throws(QuorumError) -> GenesisOutput {
        let wrapped = try plan.recoveryKey.map { recoveryKey throws(QuorumError) in
            try key.withSeed { seed throws(QuorumError) in
                try Envelope.seal(seed, to: recoveryKey, entropy: entropy, memory: memory)
            }
        }
        let set = plan.shareSet.set
        return try GenesisOutput(
            layout: plan.hasReleasedLayout
                ? .legacy(threshold: set.threshold) : .current(set: set, recoveryKey: plan.recoveryKey?.bytes),
            quorumKey: key.publicKey.bytes,
            memberOutputs: members,
            wrappedQuorumKey: wrapped,
            quorumKeyHash: key.seedHash(memory: memory),
            testMessageCiphertext: Envelope.seal(
                testMessage.span, to: key.publicKey, entropy: entropy, memory: memory),
            testMessageSignature: key.sign(testMessage),
            testMessage: testMessage
        )
    }
}
