// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import PaymentJournal
import QuotedText

/// An address that a recipient can be mistaken for.
struct Original: Equatable, Sendable {
    let address: String
    /// Such as `"Acme"`, or `an earlier recipient`.
    let words: String

    /// For approvers. It shares a short note with the sender's text.
    var doubt: String { "The recipient is a LOOK-ALIKE of \(words) (\(address))." }

    static func quoted(_ name: String) -> String { ForeignText.quoted(name.cut(toScalars: 24)) }
}

/// The other addresses that have the ends of a recipient who isn't in the rules.
struct Resemblance: Sendable {
    let address: String
    /// An address or a wallet in the rules.
    var inRules: Original?
    /// The journal's recent recipients with these ends. The recipient itself can be among them.
    var recent: [String] = []
    /// The recipient of the first row with these ends in the same list, which can be the recipient itself.
    var firstInList: String?

    var isEmpty: Bool { inRules == nil && earlierRow == nil && recent.allSatisfy { $0 == address } }

    private var earlierRow: String? { firstInList == address ? nil : firstInList }

    /// nil if the recipient is no look-alike.
    func original(by standings: [String: RecipientStanding]) -> Original? {
        let own = standings[address] ?? RecipientStanding()
        guard !own.isPaid else { return nil }
        if let inRules { return inRules }
        // A look-alike that is waiting, or was refused, casts no doubt on the address that it imitates.
        func comesFirst(_ other: String) -> Bool {
            guard other != address, let standing = standings[other] else { return false }
            return standing.isPaid || standing.firstOpen ?? .max < own.firstOpen ?? .max
        }
        let earlier = recent.first(where: comesFirst) ?? earlierRow
        return earlier.map { Original(address: $0, words: "an earlier recipient") }
    }
}
