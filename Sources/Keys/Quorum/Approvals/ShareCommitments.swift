// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives

/// The hashes of all shares, signed by the quorum key before it is erased. They let an enclave check each share when it
/// arrives.
package struct ShareCommitments: Sendable {
    /// One share.
    package struct Entry: Equatable, Sendable {
        /// The share's x, 1 to 255.
        package let identifier: UInt8
        package let member: QuorumMember
        /// SHA-512 of the 33 bytes of the share.
        package let shareHash: [UInt8]

        package init(identifier: UInt8, member: QuorumMember, shareHash: [UInt8]) {
            self.identifier = identifier
            self.member = member
            self.shareHash = shareHash
        }
    }

    private static let purpose = Array("renclave/share-commitments/v1\0".utf8)

    package let namespaceName: String
    package let namespaceNonce: UInt32
    /// 32 bytes: the hash of the genesis manifest; later manifests may differ.
    package let manifestHash: [UInt8]
    /// 130 bytes.
    package let quorumPublicKey: [UInt8]
    package let threshold: UInt32
    /// How often the key has been split again; 0 for the shares of the genesis.
    package let epoch: UInt32
    /// Ordered by x.
    package let shares: [Entry]
    /// The quorum key's signature, 64 bytes.
    package private(set) var signature: [UInt8]
    /// One for each time that the members changed, in order. Each has its own signature.
    package let successions: [Succession]

    package init(
        namespaceName: String,
        namespaceNonce: UInt32,
        manifestHash: [UInt8],
        quorumPublicKey: [UInt8],
        threshold: UInt32,
        epoch: UInt32,
        shares: [Entry],
        signature: [UInt8],
        successions: [Succession] = []
    ) {
        self.namespaceName = namespaceName
        self.namespaceNonce = namespaceNonce
        self.manifestHash = manifestHash
        self.quorumPublicKey = quorumPublicKey
        self.threshold = threshold
        self.epoch = epoch
        self.shares = shares
        self.signature = signature
        self.successions = successions
    }

    /// Commits to the shares of a key.
    ///
    /// - Parameters:
    ///   - shareHashes: 64 bytes each, in the order of the manifest's share members.
    ///   - key: the manifest's quorum key.
    ///   - successions: what led from the first manifest to this one.
    /// - Throws: ``QuorumError/badCommitments`` for other hashes or another key; what signing throws.
    package init(
        to shareHashes: [[UInt8]], of manifest: CheckedManifest, key: QuorumKeyPair,
        after successions: [Succession] = []
    ) throws(QuorumError) {
        let members = manifest.shareSet.set.members
        guard shareHashes.count == members.count, shareHashes.allSatisfy({ $0.count == SHA512.byteCount }),
            key.publicKey == manifest.quorumKey
        else { throw .badCommitments }
        let shares = zip(shareHashes, members).enumerated().map { index, pair in
            Entry(identifier: UInt8(truncatingIfNeeded: index + 1), member: pair.1, shareHash: pair.0)
        }
        self.init(
            namespaceName: manifest.manifest.namespace.name,
            namespaceNonce: manifest.manifest.namespace.nonce,
            manifestHash: manifest.hash,
            quorumPublicKey: key.publicKey.bytes,
            threshold: manifest.shareSet.set.threshold,
            epoch: UInt32(successions.count),
            shares: shares,
            signature: [],
            successions: successions
        )
        signature = try key.sign(message())
    }

    /// Checks that every later enclave of a manifest may rely on these commitments: signed by its quorum key, with
    /// its name, threshold and share members in order. The nonce and the hash are those of the manifest for which the
    /// key was split. An epoch above 0 needs a succession for each step.
    ///
    /// - Throws: ``QuorumError/badCommitments``.
    package func check(against manifest: CheckedManifest) throws(QuorumError) {
        let members = manifest.shareSet.set.members
        guard hasSuccessions(by: manifest.quorumKey), manifestHash.count == 32,
            threshold == manifest.shareSet.set.threshold,
            namespaceName.isSameText(as: manifest.manifest.namespace.name),
            quorumPublicKey == manifest.quorumKey.bytes, shares.count == members.count
        else { throw .badCommitments }
        for (index, entry) in shares.enumerated() {
            let isExpected =
                Int(entry.identifier) == index + 1 && entry.shareHash.count == SHA512.byteCount
                && entry.member.isSamePerson(as: members[index])
            guard isExpected else { throw .badCommitments }
        }
        do {
            try manifest.quorumKey.verify(signature, of: message())
        } catch {
            throw .badCommitments
        }
    }

    /// Whether they prove that an enclave with the quorum key has split it again, for exactly this manifest.
    package func proveChange(to manifest: CheckedManifest) -> Bool {
        epoch > 0 && manifestHash == manifest.hash && (try? check(against: manifest)) != nil
    }

    private func hasSuccessions(by key: QuorumPublicKey) -> Bool {
        successions.count == Int(epoch) && (successions.last.map { $0.after == manifestHash } ?? true)
            && successions.enumerated().allSatisfy { Int($1.epoch) == $0 + 1 && $1.isSigned(by: key) }
    }

    /// What the quorum key signs for the encrypted shares: purpose ‖ ``message()`` ‖ Borsh of their list ‖ the hash
    /// that each succession leads to. Without the hashes, a succession could be swapped for a rival one.
    package func message(withEncryptedShares shares: [[UInt8]]) -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(Array("renclave/encrypted-shares/v1\0".utf8) + message())
        writer.array(shares) { $0.bytes($1) }
        writer.fixed(successions.flatMap(\.after))
        return writer.bytes
    }

    /// The signed bytes: purpose ‖ Borsh of all fields except the signature and the successions.
    package func message() -> [UInt8] {
        var writer = BorshWriter()
        writer.fixed(Self.purpose)
        writer.string(namespaceName)
        writer.u32(namespaceNonce)
        writer.fixed(manifestHash)
        writer.bytes(quorumPublicKey)
        writer.u32(threshold)
        writer.u32(epoch)
        writer.array(shares) { writer, entry in
            writer.u8(entry.identifier)
            writer.string(entry.member.alias)
            writer.bytes(entry.member.publicKey)
            writer.fixed(entry.shareHash)
        }
        return writer.bytes
    }
}

extension ShareCommitments: Equatable {
    /// Texts are compared byte for byte.
    package static func == (left: ShareCommitments, right: ShareCommitments) -> Bool {
        left.namespaceName.isSameText(as: right.namespaceName) && left.namespaceNonce == right.namespaceNonce
            && left.manifestHash == right.manifestHash && left.quorumPublicKey == right.quorumPublicKey
            && left.threshold == right.threshold && left.epoch == right.epoch && left.shares == right.shares
            && left.signature == right.signature && left.successions == right.successions
    }
}
