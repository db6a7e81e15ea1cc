// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
import QuotedText
package import SecretMemory
package import Session

/// Reads a member's share, so that it can be sealed for an enclave.
package struct ShareSealSource: Sendable {
    package let alias: String
    package let pair: MemberKey
    package let manifest: CheckedManifest

    package init(alias: String, pair: MemberKey, manifest: CheckedManifest) {
        self.alias = alias
        self.pair = pair
        self.manifest = manifest
    }

    /// Decrypts the member's share in the result of a genesis, which must have the manifest's quorum key.
    package func open(from genesis: [UInt8]) throws(CommandFailure) -> SecretBytes {
        try open(from: GenesisRecord(reading: genesis))
    }

    /// The same for a genesis that is already read.
    package func open(from record: GenesisRecord) throws(CommandFailure) -> SecretBytes {
        guard record.quorumKey == manifest.quorumKey else {
            throw .failed(
                """
                The genesis created a different quorum key than the one in the manifest. Use the genesis and the \
                manifest from the same ceremony.
                """)
        }
        return try record.share(ofAlias: alias, key: pair.publicKey).open(with: pair)
    }

    /// Reads a share from a file: decrypted in any form, or still sealed for the member.
    ///
    /// - Parameter answer: an answer that may contain the share's hash.
    package func read(
        _ name: String,
        expecting answer: CeremonyAnswer?,
        in session: any ToolSession
    ) throws(CommandFailure) -> SecretBytes {
        let contents = try MemberFiles.readSecret(name, "share", warning: false, in: session)
        let envelope = contents.withBytes { contents in
            contents.count == SealedShare.byteCount && Envelope.looksLikeEnvelope(contents)
                ? contents.indices.map { contents[$0] } : nil
        }
        let share: SecretBytes
        if let envelope {
            share = try SealedShare(envelope: envelope, expectation: nil).open(with: pair)
        } else {
            try MemberFiles.requirePrivate(name, "share", in: session)
            share = try Self.plain(contents)
        }
        try check(share, expecting: answer, in: session)
        return share
    }

    private static func plain(_ contents: borrowing SecretBytes) throws(CommandFailure) -> SecretBytes {
        guard let share = try contents.withBytes({ (bytes) throws(CommandFailure) in try PlainShare.read(bytes) })
        else {
            throw .failed(
                "This is not a share. A share has 33 bytes (raw, in hexadecimal or as a JSON array), or is an envelope "
                    + "of 130 bytes.")
        }
        return share
    }

    /// Checks the share's number, which is the member's place in the share set, and its hash if it is known.
    private func check(
        _ share: borrowing SecretBytes,
        expecting answer: CeremonyAnswer?,
        in session: any ToolSession
    ) throws(CommandFailure) {
        let identifier = share.withBytes { Int($0[0]) }
        guard let place = manifest.shareSet.index(ofAlias: alias) else {
            throw .failed("This manifest's share set has no member named \(alias.quoted).")
        }
        guard identifier == place + 1 else {
            throw .failed(
                "This is share number \(identifier), but this member's share is number \(place + 1).",
                hint: "Check that this share file belongs to this member.")
        }
        let member = QuorumMember(alias: alias, publicKey: pair.publicKey.bytes)
        guard let hash = answer?.shareHash(of: member) else {
            session.reporter.remark(
                "Warning: This share cannot be checked against the manifest's quorum key. To check it, use --genesis "
                    + "instead of --share.")
            return
        }
        guard share.withBytes({ SHA512.digest($0) }) == hash else {
            throw .failed(
                "The share does not match the genesis: its hash differs.",
                hint: "Check that the share and the genesis come from the same ceremony.")
        }
    }
}
