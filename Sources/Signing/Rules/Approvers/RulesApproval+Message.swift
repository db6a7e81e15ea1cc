// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
import TextFormats

extension RulesApproval {
    /// What a member signs to approve the document with this SHA-256.
    ///
    /// - Parameters:
    ///   - liftsFreeze: nil unless the document is a proposal.
    ///   - base: the same; also nil in a stored approval of version 1.
    package static func message(forHash hash: [UInt8], liftsFreeze: UInt64?, base: RulesMark?) -> [UInt8] {
        if let base {
            let numbers = (liftsFreeze ?? .max).littleEndianBytes + base.version.littleEndianBytes
            return Array("renclave/rules-proposal/v2\0".utf8) + hash + numbers + (base.hash ?? [])
        }
        guard let liftsFreeze else { return SigningRules.approvalMessage(forHash: hash) }
        return Array("renclave/rules-proposal/v1\0".utf8) + hash + liftsFreeze.littleEndianBytes
    }

    /// What this approval has signed, if it is for the document with this SHA-256.
    package func message(forHash hash: [UInt8]) -> [UInt8] {
        Self.message(forHash: hash, liftsFreeze: liftsFreeze, base: base)
    }
}

extension SigningRules {
    /// Names this document.
    package var mark: RulesMark { RulesMark(version: version, hash: hash) }
}
