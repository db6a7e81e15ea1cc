// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Rules

extension SigningRules {
    /// Whether these rules may stop something that the others permit today. False only if they certainly don't.
    package func takesAway(from other: SigningRules) -> Bool {
        hash != other.hash && other.changesBesideExpiry(from: self, quote: { $0 }).contains(where: \.permitsMore)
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
