// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
import QuotedText
import SecretMemory
package import Session

/// Decrypted shares of several members. Errors count their files from 1, in the order of the command line.
package struct GivenShares: ~Copyable {
    private let shares: ShareCollection

    /// Reads the shares.
    ///
    /// - Parameter names: paths, or `-` for standard input; at least two, which errors do not repeat.
    package init(reading names: [String], in session: any ToolSession) throws(CommandFailure) {
        var shares = try CommandFailure.making("shares") { () throws(QuorumError) in
            try ShareCollection(capacity: names.count, shareBytes: ShareCollection.seedShareBytes)
        }
        for (index, name) in names.enumerated() {
            let contents = try MemberFiles.readSecret(name, "share in file \(index + 1)", in: session)
            let share = try Self.share(in: contents, at: index + 1)
            try Self.append(share, to: &shares)
        }
        try Self.demandDistinct(Self.identifiers(of: shares))
        self.shares = shares
    }

    private static func share(in contents: borrowing SecretBytes, at place: Int) throws(CommandFailure) -> SecretBytes {
        let isSealed = contents.withBytes { $0.count == SealedShare.byteCount && Envelope.looksLikeEnvelope($0) }
        guard !isSealed else {
            throw .failed(
                "The share in file \(place) is still encrypted.",
                hint: "The member who owns it can decrypt it with: renclave share decrypt")
        }
        guard let share = try contents.withBytes({ (bytes) throws(CommandFailure) in try PlainShare.read(bytes) })
        else {
            throw .failed("File \(place) doesn't contain a 33-byte share (raw, in hexadecimal or as a JSON array).")
        }
        return share
    }

    private static func append(
        _ share: borrowing SecretBytes,
        to shares: inout ShareCollection
    ) throws(CommandFailure) {
        do {
            try share.withBytes { (share) throws(QuorumError) in try shares.append(share) }
        } catch {
            throw error.failure(writing: "shares")
        }
    }

    /// The number (x) of each share, which is not secret.
    private static func identifiers(of shares: borrowing ShareCollection) -> [UInt8] {
        (0..<shares.count).map { shares.withShare(at: $0) { $0[0] } }
    }

    private static func demandDistinct(_ identifiers: [UInt8]) throws(CommandFailure) {
        for (index, identifier) in identifiers.enumerated() {
            guard identifier != 0 else { throw .failed("The share in file \(index + 1) is invalid: its number is 0.") }
            if let first = identifiers.firstIndex(of: identifier), first < index {
                throw .failed(
                    """
                    Files \(first + 1) and \(index + 1) both contain share number \(identifier). Pass each share only \
                    once.
                    """)
            }
        }
    }

    /// Compares each share with its hash in the genesis.
    ///
    /// - Throws: ``CommandFailure`` that names the first wrong share and its member, or says that there are too few.
    package borrowing func check(against record: GenesisRecord) throws(CommandFailure) {
        for (index, identifier) in Self.identifiers(of: shares).enumerated() {
            let place = Int(identifier) - 1
            guard record.shares.indices.contains(place) else {
                throw .failed(
                    "The share in file \(index + 1) is not from this genesis: its number is \(identifier), but "
                        + "the genesis has \(record.shares.count) shares.",
                    hint: "Check that the share and the genesis come from the same ceremony.")
            }
            let hash = shares.withShare(at: index) { SHA512.digest($0) }
            guard hash == record.shares[place].shareHash else {
                let alias = record.shares[place].member.alias.quoted
                throw .failed(
                    "The share in file \(index + 1) is not the one that \(alias) received in this genesis.",
                    hint: "Check that the share and the genesis come from the same ceremony.")
            }
        }
        guard shares.count >= record.shareSet.threshold else {
            throw .failed(
                "Not enough shares: the key requires \(record.shareSet.threshold), but you provided \(shares.count).")
        }
    }

    /// Combines the shares into the key.
    ///
    /// - Throws: ``CommandFailure`` if it is not the expected key.
    package borrowing func key(expecting publicKey: QuorumPublicKey) throws(CommandFailure) -> QuorumKeyPair {
        let pair: QuorumKeyPair
        do {
            let seed = try shares.combined(memory: .guarded)
            pair = try seed.withBytes { (seed) throws(QuorumError) in try QuorumKeyPair(seed: seed) }
        } catch .badSecret {
            throw .otherKey
        } catch {
            throw error.failure(writing: "quorum key")
        }
        guard pair.publicKey == publicKey else { throw .otherKey }
        return pair
    }
}

extension CommandFailure {
    fileprivate static var otherKey: Self {
        .failed(
            "These shares do not produce this quorum key. Nothing was written.",
            hint: "Shares are missing, or one is wrong. To find the wrong one, use --genesis instead of --public-key."
        )
    }
}
