// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
package import Rules

extension SigningRules {
    /// Whether these rules may stop something that the others permit today. False only if they certainly don't.
    package func takesAway(from other: SigningRules) -> Bool {
        guard hash != other.hash else { return false }
        // Signers hold the payments to a recipient who was removed, even under rules that pay anyone.
        guard other.names.addresses.allSatisfy(keeps) else { return true }
        return other.changesBesideExpiry(from: self, quote: { $0 }).contains(where: \.permitsMore)
    }

    private func keeps(_ known: Names.KnownAddress) -> Bool {
        names.addresses.contains { own in
            own.name == known.name && own.network == known.network && own.address == known.address
                && own.memo == known.memo && (known.chainIDs?.allSatisfy { own.isOn($0) } ?? own.isOn(nil))
        }
    }

    /// Whether signing under other rules would permit something that this change takes away.
    ///
    /// - Parameters:
    ///   - base: the rules from which these were made; nil if they are unknown.
    ///   - resumed: the other rules; nil if they are unknown.
    package func isRemoval(from base: SigningRules?, missingIn resumed: SigningRules?) -> Bool {
        [base, resumed].compactMap(\.self).allSatisfy(takesAway)
    }
}
