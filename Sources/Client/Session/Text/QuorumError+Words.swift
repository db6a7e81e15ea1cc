// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum

extension QuorumError {
    /// What is wrong, as a clause for the end of a sentence.
    package var words: String {
        switch self {
        case .malformedBorsh: "it is not valid Borsh"
        case .malformedJSON: "it is not strict JSON, or a number in it is not an integer"
        case .malformedHex: "it is not hexadecimal, or has the wrong length"
        case .malformedManifest: "a field is missing, unknown or of the wrong type"
        case .ambiguousManifest: "it matches two versions of the manifest format"
        case .badPivotEnvironment: "the pivot's environment has a name or value that is not allowed"
        case .badSecret: "it is not a valid master seed"
        case .publicKeyTooLong: "a public key is longer than 130 bytes"
        case .publicKeyTooShort: "a public key is shorter than 130 bytes"
        case .badPublicKey: "a public key is not two points on P-256"
        case .malformedSignature: "a signature is not 64 bytes long, or a number in it is out of range"
        case .wrongSignature: "a signature was made with a different key or for different data"
        case .malformedEnvelope: "it is not a valid encrypted envelope"
        case .badEnvelopePoint: "the sender's point is not on the curve"
        case .cannotDecrypt: "it was encrypted for a different key, or has been modified"
        case .tooManyShares: "there are more than 255 shares"
        case .emptySecret: "the secret is empty"
        case .thresholdAboveCount: "the threshold is higher than the number of shares"
        case .thresholdBelowTwo: "at least two shares are needed"
        case .badShare: "a share has the wrong format"
        case .zeroIdentifier: "a share has the number 0"
        case .duplicateIdentifier: "two shares have the same number"
        case .badThreshold: "a threshold is out of range for its set"
        case .duplicateMember: "two members of a set have the same alias or key"
        case .badApproval: "the signature of an approval is invalid"
        case .notAMember: "an approval comes from someone who is not in the set"
        case .duplicateApproval: "a member approved twice"
        case .notEnoughApprovals: "there aren't enough approvals to meet the threshold"
        case .badCommitments: "the share commitments are invalid"
        case .memory: "there is not enough locked memory"
        case .primitive: "the system's cryptography library or random number generator failed"
        }
    }
}
