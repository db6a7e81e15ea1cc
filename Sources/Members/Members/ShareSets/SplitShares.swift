// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import Quorum
import Session
import TextFormats

/// One copy of the encrypted shares of a quorum key from one time that it was split.
package struct SplitShares: Sendable {
    /// The answer to a change of members; nil for the shares of the genesis.
    let json: JSONValue?
    /// Signed by the quorum key.
    let commitments: ShareCommitments
    /// Unchanged, to be sent to enclaves.
    let commitmentsText: [UInt8]
    /// In the order of the members.
    let envelopes: [[UInt8]]
    /// Whether the quorum key has signed the envelopes. For a genesis, its attestation covers them.
    let isSigned: Bool

    /// The shares of a genesis.
    init(_ genesis: StoredGenesis) {
        json = nil
        commitments = genesis.answer.commitments
        commitmentsText = genesis.answer.text
        envelopes = genesis.record.shares.map(\.encryptedShare)
        isSigned = true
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
            // With a wrong signature it's an unsigned copy, in which the other members' shares may still open.
            let message = commitments.message(withEncryptedShares: envelopes)
            let key = try QuorumPublicKey(commitments.quorumPublicKey)
            let signature = try body[keys.signature].flatMap { (try? key.verify($0, of: message)) == nil ? nil : $0 }
            isSigned = signature != nil
            // Only the known fields are kept, so that no one can pad a member's file until it can't be uploaded.
            json = .fields([
                keys.manifestHash.name: .list(of: commitments.manifestHash),
                keys.shares.name: .array(shares.map(\.json)),
                keys.commitments.name: commitments.json,
                keys.signature.name: signature.map { .list(of: $0) },
            ])
        } catch {
            throw .damagedShares
        }
    }
}

extension CeremonyAnswer.EncryptedShare {
    var json: JSONValue {
        .fields([
            "share_set_member": .fields(["alias": .string(member.alias), "pub_key": .list(of: member.publicKey)]),
            "encrypted_quorum_key_share": .list(of: envelope), "share_hash": .list(of: shareHash),
        ])
    }
}

extension CommandFailure {
    static var damagedShares: Self {
        .failed("The new shares are damaged.", hint: "Ask another member for their copy of the quorum file.")
    }
}
