// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
import QuotedText
package import SecretMemory
package import Session
import TextFormats

/// A share that is encrypted for its member, with the expected content if known.
package struct SealedShare: Sendable {
    /// What a genesis says about a share.
    package struct Expectation: Sendable {
        /// The number (x) of the share.
        package let identifier: UInt8
        /// SHA-512 of the decrypted share.
        package let hash: [UInt8]
    }

    /// The size of an encrypted share of a master seed.
    package static let byteCount = Envelope.overhead + ShareCollection.seedShareBytes

    package let envelope: [UInt8]
    /// nil if the genesis is not available.
    package let expectation: Expectation?

    package init(envelope: [UInt8], expectation: Expectation?) {
        self.envelope = envelope
        self.expectation = expectation
    }

    /// Decrypts the share and compares it with the expectation.
    ///
    /// - Returns: 33 bytes.
    package func open(with key: MemberKey) throws(CommandFailure) -> SecretBytes {
        let share = try plain(with: key)
        let flaw: CommandFailure? = share.withBytes { self.flaw(in: $0) }
        if let flaw { throw flaw }
        return share
    }

    private func plain(with key: MemberKey) throws(CommandFailure) -> SecretBytes {
        guard envelope.count == Self.byteCount, Envelope.looksLikeEnvelope(envelope.span) else {
            throw .failed("This is not an encrypted share. It must be an envelope of \(Self.byteCount) bytes.")
        }
        return try key.open(envelope) { error in
            switch error {
            case .cannotDecrypt:
                .failed(
                    "The share is encrypted for a different key, or has been modified.",
                    hint: """
                        Your key's fingerprint is \(Hex.encode(key.publicKey.fingerprint)). Compare it with the one in \
                        renclave manifest show.
                        """)
            case .badEnvelopePoint:
                .failed(
                    "The share is damaged: the sender's key in it is invalid.",
                    hint: "Get another copy of your share.")
            default: error.failure(writing: "share")
            }
        }
    }

    private func flaw(in share: borrowing Span<UInt8>) -> CommandFailure? {
        guard share.count == ShareCollection.seedShareBytes, share[0] != 0 else {
            return .failed(
                "The decrypted data is not a share of a quorum key.",
                hint: "Check that this is your share from the genesis.")
        }
        guard let expectation else { return nil }
        guard SHA512.digest(share) == expectation.hash else {
            return .failed(
                "The share does not match the genesis: its hash differs.",
                hint: "Check that the share and the genesis come from the same ceremony.")
        }
        guard share[0] == expectation.identifier else {
            return .failed(
                "This is share number \(share[0]), but this member's share is number \(expectation.identifier).",
                hint: "Check that this share file belongs to this member.")
        }
        return nil
    }
}

extension GenesisRecord {
    /// The share of a member. The share set must contain the member with this alias and key.
    package func share(ofAlias alias: String, key: QuorumPublicKey) throws(CommandFailure) -> SealedShare {
        let keyPlace = shareSet.keys.firstIndex(of: key)
        let fingerprint = Hex.encode(key.fingerprint)
        guard let place = shareSet.index(ofAlias: alias) else {
            guard let keyPlace else {
                throw .failed("The share set has no member \(alias.quoted), and no member with the key \(fingerprint).")
            }
            let owner = shareSet.set.members[keyPlace].alias.quoted
            throw .failed("The share set has no member \(alias.quoted). This key belongs to \(owner).")
        }
        guard place == keyPlace else {
            throw .failed(
                """
                \(alias.quoted) has a different key in the share set: \
                \(Hex.encode(shareSet.keys[place].fingerprint)).
                """,
                hint: keyPlace.map { "The key \(fingerprint) belongs to \(shareSet.set.members[$0].alias.quoted)." }
                    ?? "No member has the key \(fingerprint)."
            )
        }
        return SealedShare(
            envelope: shares[place].encryptedShare,
            expectation: .init(identifier: UInt8(truncatingIfNeeded: place + 1), hash: shares[place].shareHash)
        )
    }
}
