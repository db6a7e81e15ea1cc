// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Primitives
import Protocol
import Quorum
package import Rules

/// The oldest rules that an enclave accepts.
package struct RulesFloor: Comparable, Sendable {
    private static let anyHash = [UInt8](repeating: 0, count: SHA256.byteCount)
    /// No document has it, so every build that knows floors refuses that version.
    private static let voidHash = [UInt8](repeating: 0xFF, count: SHA256.byteCount)

    package var version: UInt64
    /// Zeros if only the version is known, and ones if that version is void.
    package var hash: [UInt8]

    package init(version: UInt64 = 0, hash: [UInt8]? = nil) {
        self.version = version
        self.hash = hash ?? Self.anyHash
    }

    /// Whether approved rules or a signed freeze have set it. A bare version is only the claim of a member's share.
    package var isProven: Bool { hash != Self.anyHash }

    /// The version that a freeze in the released form has voided; nil for other floors.
    package var voidedVersion: UInt64? { hash == Self.voidHash ? version : nil }

    /// The rules that have set it; nil for a claim or a void version.
    package var document: RulesMark? {
        isProven && voidedVersion == nil ? RulesMark(version: version, hash: hash) : nil
    }

    /// The lowest version that can be loaded.
    package var lowestVersion: UInt64 { voidedVersion != nil && version < .max ? version + 1 : version }

    /// What the quorum key signs for one receiver, so that no older floor can be replayed.
    func message(for setupKey: QuorumPublicKey) -> [UInt8] {
        Array("renclave/rules-floor/v1\0".utf8) + setupKey.fingerprint + version.littleEndianBytes + hash
    }

    /// Whether these rules can be loaded.
    package func admits(_ rules: SigningRules) -> Bool {
        rules.version > version || rules.version == version && (hash == rules.hash || hash == Self.anyHash)
    }

    /// Of floors with the same lowest version, one that tells more is higher: a bare version, a freeze, a document.
    package static func < (one: RulesFloor, other: RulesFloor) -> Bool {
        (one.lowestVersion, one.detail) < (other.lowestVersion, other.detail)
    }

    private var detail: Int { hash == Self.anyHash ? 0 : document == nil ? 1 : 2 }
}

extension RulesFloor {
    /// The floor that admits these rules and newer ones.
    package init(at rules: RulesMark) {
        self.init(version: rules.version, hash: rules.hash)
    }

    /// The floor that freezes require.
    package init(after freezes: FreezeLog) {
        if let voided = freezes.openVoidedVersion {
            self.init(version: voided, hash: Self.voidHash)
        } else {
            self.init(at: freezes.resumedUnder)
        }
    }
}
