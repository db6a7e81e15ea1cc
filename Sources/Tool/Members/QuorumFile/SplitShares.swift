// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
package import Quorum
import Session
package import TextFormats

/// The encrypted shares of a quorum key from one time that it was split.
package struct SplitShares: Sendable {
    /// The answer to a change of members, unchanged; nil for the shares of the genesis.
    package let json: JSONValue?
    /// Signed by the quorum key.
    package let commitments: ShareCommitments
    /// Unchanged, to be sent to enclaves.
    package let commitmentsText: [UInt8]
    /// In the order of the members.
    private let envelopes: [[UInt8]]

    /// The shares of a genesis.
    init(_ genesis: StoredGenesis) {
        json = nil
        commitments = genesis.answer.commitments
        commitmentsText = genesis.answer.text
        envelopes = genesis.record.shares.map(\.encryptedShare)
    }

    /// The answer of an enclave that split its key again.
    ///
    /// - Throws: ``CommandFailure`` if its parts do not belong together.
    init(_ answer: [UInt8]) throws(CommandFailure) {
        let keys = ChangeMembers.answer
        do {
            let body = try JSONBody(answer: answer, ChangeMembers.call)
            let shares = try body[keys.shares].map { try CeremonyAnswer.EncryptedShare($0) }
            commitmentsText = try body[keys.commitments]
            commitments = try ShareCommitments.decode(commitmentsText)
            guard try body[keys.manifestHash] == commitments.manifestHash,
                shares.map(\.member) == commitments.shares.map(\.member),
                shares.map(\.shareHash) == commitments.shares.map(\.shareHash)
            else { throw CommandFailure.noQuorumFile }
            envelopes = shares.map(\.envelope)
            json = try JSONValue(parsing: answer)
        } catch {
            throw .failed("The new shares are damaged.", hint: "Ask another member for their copy of the quorum file.")
        }
    }

    /// Sorts shares by how often the members had changed, and then by their signature.
    var order: [UInt8] { [UInt8(clamping: commitments.epoch)] + commitments.signature }

    /// Whether enclaves accept these shares for a manifest.
    func fit(_ manifest: CheckedManifest) -> Bool {
        (try? commitments.check(against: manifest)) != nil
    }

    /// The share of a member, found by their key.
    ///
    /// - Returns: nil if the key has no share.
    package func share(of key: QuorumPublicKey) -> SealedShare? {
        guard let place = commitments.shares.firstIndex(where: { $0.member.publicKey == key.bytes }) else { return nil }
        let entry = commitments.shares[place]
        return SealedShare(
            envelope: envelopes[place], expectation: .init(identifier: entry.identifier, hash: entry.shareHash))
    }
}
