// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory

/// Why an operation on quorum data was refused. No case contains a value from the input.
package enum QuorumError: Error, Equatable, Sendable {
    // MARK: Encodings

    /// Borsh that ends early, has extra bytes, or has a value that its type does not allow.
    case malformedBorsh
    /// Text that is not strict JSON, is nested too deeply, or has a number that is not a 64-bit integer.
    case malformedJSON
    /// Text that is not hexadecimal, or has the wrong length.
    case malformedHex
    /// A manifest, envelope, approval or genesis output with invalid fields.
    case malformedManifest
    /// A manifest that can be read as two versions.
    case ambiguousManifest
    /// The names or values in a pivot's environment are not allowed.
    case badPivotEnvironment

    // MARK: Keys and envelopes

    /// A master seed that is not 32 bytes, or has a scalar that is zero or not below the order of the curve.
    case badSecret
    /// More than 130 bytes.
    case publicKeyTooLong
    /// Fewer than 130 bytes.
    case publicKeyTooShort
    /// 130 bytes that are not two uncompressed points on P-256.
    case badPublicKey
    /// Not 64 bytes, or r or s is not within 1 to n − 1.
    case malformedSignature
    /// A signature by another key or over another message.
    case wrongSignature
    /// Bytes that are not an envelope.
    case malformedEnvelope
    /// The sender's point of an envelope is not on the curve.
    case badEnvelopePoint
    /// The envelope is for another key, or was changed.
    case cannotDecrypt

    // MARK: Sharing

    /// More than 255 shares.
    case tooManyShares
    /// An empty secret.
    case emptySecret
    /// A threshold above the number of shares.
    case thresholdAboveCount
    /// A threshold, or a number of shares to combine, below two.
    case thresholdBelowTwo
    /// Shares of fewer than two bytes or of different lengths.
    case badShare
    /// A share whose x is zero.
    case zeroIdentifier
    /// Two shares with the same x.
    case duplicateIdentifier

    // MARK: Members and approvals

    /// A threshold that the set's size does not allow.
    case badThreshold
    /// An alias, an encryption point or a signing point occurs twice in a set.
    case duplicateMember
    /// A signature that is not an approval by the named member.
    case badApproval
    /// An approval by a person who is not in the set.
    case notAMember
    /// A second approval by the same member.
    case duplicateApproval
    /// Fewer approvals than the threshold.
    case notEnoughApprovals
    /// Commitments with an invalid signature, epoch or content.
    case badCommitments

    // MARK: Below

    case memory(SecretMemoryError)
    case primitive(PrimitiveError)
}

extension QuorumError {
    /// Whether the machine failed, not the input.
    package var isOfTheMachine: Bool {
        switch self {
        case .memory: true
        case .primitive(let error): error != .badPoint && error != .scalarOutOfRange
        default: false
        }
    }
}
