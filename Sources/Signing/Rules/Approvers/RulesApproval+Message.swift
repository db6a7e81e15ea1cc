// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
import TextFormats

extension RulesApproval {
    /// What a member signs to approve the document with this SHA-256.
    ///
    /// - Parameter liftsFreeze: nil unless the document is a proposal.
    package static func message(forHash hash: [UInt8], liftsFreeze: UInt64?) -> [UInt8] {
        guard let liftsFreeze else { return SigningRules.approvalMessage(forHash: hash) }
        return Array("renclave/rules-proposal/v1\0".utf8) + hash + liftsFreeze.littleEndianBytes
    }

    /// What this approval has signed, if it is for the document with this SHA-256.
    package func message(forHash hash: [UInt8]) -> [UInt8] { Self.message(forHash: hash, liftsFreeze: liftsFreeze) }
}

extension SigningRules {
    /// What an approver signs to freeze these rules. The document names its quorum key and its version.
    package var freezeMessage: [UInt8] { Array("renclave/approver-freeze/v1\0\(Hex.encode(hash))".utf8) }
}
