// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
import QuotedText

/// People who have left, and who together reach the threshold of an earlier set of shares. Nothing revokes a share.
package struct FormerMembers: Equatable, Sendable {
    package let names: [String]
    package let threshold: Int

    /// nil if no such people exist once `present` is the last manifest.
    ///
    /// - Parameter earlier: the members of each set of shares that was ever made.
    package init?(beside present: CheckedMembers, earlier: [CheckedMembers]) {
        let staying = present.set.members
        let found = earlier.compactMap { set -> ([String], Int)? in
            // A member who has renewed their key, or changed their name, hasn't left.
            let gone = set.set.members.filter { old in
                !staying.contains { $0.alias == old.alias || $0.publicKey == old.publicKey }
            }
            return gone.count >= set.threshold ? (gone.map(\.alias), set.threshold) : nil
        }
        guard let first = found.first else { return nil }
        (names, threshold) = first
    }

    /// What they can do.
    package var sentence: String {
        "\(names.map(\.quoted).joined(separator: ", ")) are no longer members, but any \(threshold) of them can "
            + "rebuild the key from their old folders."
    }

    /// Renewing the remaining members' keys doesn't help.
    package static let wayOut = "Create a new key with renclave ceremony start, and move the funds."
}

extension QuorumFile {
    /// - Parameter manifest: the present one, or a proposal.
    package func formerMembers(under manifest: CheckedManifest) -> FormerMembers? {
        FormerMembers(beside: manifest.shareSet, earlier: (confirmed + abandoned).map(\.checked.shareSet))
    }
}
