// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI

/// Looks for new IDs in the cells of the rows that earlier payments to the same recipients came from.
package struct RowSearch {
    /// The places of the new rows, by their recipient and then by the digest of their ID.
    private var sought: [String: [String: [Int]]] = [:]
    /// By the places of the new rows. Files of one kind count once, because a staff number is in every payroll.
    package private(set) var mentions: [Int: [RowMention]] = [:]

    /// A search for nothing.
    package init() {}

    /// Whether it seeks nothing.
    package var isEmpty: Bool { sought.isEmpty }

    /// Adds the ID of the row at this place.
    package mutating func seek(_ id: String, to recipient: String, for place: Int) {
        sought[recipient, default: [:]][RememberedRow.digest(of: id), default: []].append(place)
    }

    /// Compares the cells of one ``RowDetails/stored`` row.
    package mutating func examine(_ stored: String, ofPayment id: String, to recipient: String) {
        guard let wanted = sought[recipient], let keys = RememberedRow(stored)?.keysByDigest else { return }
        for (digest, columns) in keys {
            guard let places = wanted[digest] else { continue }
            var mention = RowMention()
            mention.id = id
            mention.columns = columns
            mention.idColumns = keys[RememberedRow.digest(of: id)] ?? []
            for place in places {
                let known = mentions[place] ?? []
                guard !known.contains(where: { $0.columns == columns && $0.idColumns == mention.idColumns }) else {
                    continue
                }
                mentions[place] = known + [mention]
            }
        }
    }
}
