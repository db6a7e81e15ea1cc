// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// How the text of an entry about the grant begins.
///
/// The enclave writes these phrases, and members follow them to find a holder whose log is missing. A holder that they
/// miss can double a budget. The phrases are part of signed logs, so they must never change.
package enum GrantPhrase: String, CaseIterable, Sendable {
    /// The whole text. It must stay before ``taken``, which begins with the same words.
    case received = "took the grant over from another run"
    /// Followed by the short name of the receiving run.
    case handedOver = "handed the grant over to the run "
    /// Followed by the short name of the grant, and its terms.
    case taken = "took the grant "
    /// Followed by the same as ``taken``.
    case renewed = "renewed the grant "

    private static let nameLength = 8

    /// The short name of a grant or a run.
    package static func name(of identifier: [UInt8]) -> String { String(Hex.encode(identifier).prefix(nameLength)) }

    /// The phrase with the grant or run that it is about.
    package func text(naming identifier: [UInt8]) -> String { rawValue + Self.name(of: identifier) }

    /// The phrase and the short name in an entry's text; nil for any other text.
    package static func read(_ text: String) -> (phrase: GrantPhrase, name: String)? {
        guard let phrase = allCases.first(where: { text.hasPrefix($0.rawValue) }) else { return nil }
        return (phrase, String(text.dropFirst(phrase.rawValue.count).prefix(nameLength)))
    }
}
