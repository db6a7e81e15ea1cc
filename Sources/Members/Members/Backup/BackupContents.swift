// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
import Quorum
import QuotedText
import RuleAnalysis
import Rules

/// What a member's folder has at one time. A backup is current if its manifest, its rules and its freezes are.
struct BackupContents: Sendable {
    /// How a backup compares with the present. Each text completes "The backup doesn't have …".
    enum Standing: Equatable {
        case current
        /// Members could repeat what it lacks.
        case behind(String)
        /// A restore would give back something that was taken away, or lose something for good.
        case unsafe(String)
    }

    /// nil if it isn't in the present chain.
    let manifest: CheckedManifest?
    /// The last that were active; nil before the first.
    let rules: SigningRules?
    /// The IDs of the open freezes.
    let freezes: Set<[UInt8]>

    /// It does no I/O.
    ///
    /// - Parameter hasNewShares: whether the key was split again after this manifest.
    func standing(against present: BackupContents, hasNewShares: Bool) -> Standing {
        let gaps = [
            hasNewShares ? Gap("your current key share", isUnsafe: true) : gap(toManifest: present.manifest),
            gap(toRules: present.rules), gap(toFreezes: present.freezes),
        ].compactMap(\.self)
        let text = gaps.map(\.text).joined(separator: ", or ")
        return gaps.isEmpty ? .current : gaps.contains(where: \.isUnsafe) ? .unsafe(text) : .behind(text)
    }

    private struct Gap {
        let text: String
        let isUnsafe: Bool

        init(_ text: String, isUnsafe: Bool) {
            self.text = text
            self.isUnsafe = isUnsafe
        }
    }

    private func gap(toManifest present: CheckedManifest?) -> Gap? {
        guard let manifest, let present else { return Gap("the current quorum file", isUnsafe: true) }
        guard manifest.hash != present.hash else { return nil }
        let removed = manifest.machines.except(present.machines)
        guard removed.isEmpty else { return Gap("the removal of \(removed.names)", isUnsafe: true) }
        return Gap("the latest release or machines", isUnsafe: false)
    }

    private func gap(toRules present: SigningRules?) -> Gap? {
        guard let present, present.version >= rules?.version ?? 0 else { return nil }
        let known = rules?.names.wallets ?? []
        if let wallet = present.names.wallets.first(where: { !known.contains(where: $0.isSameWallet) }) {
            return Gap("the wallet \(wallet.name.quoted)", isUnsafe: true)
        }
        guard let rules else { return Gap("the rules", isUnsafe: false) }
        // What a restore would change, apart from undoing a renewal.
        let undone = rules.changesBesideExpiry(from: present, quote: \.quoted)
        guard !undone.isEmpty else { return nil }
        let takesAway = undone.contains(where: \.permitsMore)
        return Gap(
            "version \(present.version) of the rules\(takesAway ? ", which takes something away" : "")",
            isUnsafe: takesAway)
    }

    private func gap(toFreezes present: Set<[UInt8]>) -> Gap? {
        guard present != freezes else { return nil }
        return present.isSubset(of: freezes)
            ? Gap("the end of a freeze", isUnsafe: false) : Gap("the freeze", isUnsafe: true)
    }
}

extension FreezeLog {
    /// A freeze in the released form has no ID, so its version stands in.
    var openIdentifiers: Set<[UInt8]> {
        Set(open.map(\.identifier) + [openVoidedVersion.map { Array("\($0)".utf8) }].compactMap(\.self))
    }
}
