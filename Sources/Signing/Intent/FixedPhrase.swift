// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An enum of words that a reader looks for in our own texts. In a file that imports this module,
/// interpolating a case writes its words.
package protocol FixedPhrase: RawRepresentable<String>, CaseIterable, Sendable {}

extension DefaultStringInterpolation {
    /// Adds the phrase's words.
    package mutating func appendInterpolation(_ phrase: some FixedPhrase) { appendLiteral(phrase.rawValue) }
}

extension Wording.StringInterpolation {
    /// Adds the phrase's words.
    package mutating func appendInterpolation(_ phrase: some FixedPhrase) { appendLiteral(phrase.rawValue) }
}
