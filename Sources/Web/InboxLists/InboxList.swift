// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CTokenHash
import Contract
package import GatewayAPI
import TextFormats

/// The requests that one caller has sent under one list name, sorted by how people may approve them.
///
/// Only the gateway says which requests belong to a list. That is safe because a person approves exactly the rows of
/// one ``PaymentGroup``, whose totals come from the very texts that they sign.
package struct InboxList: Sendable {
    /// Why a waiting request must be approved by itself.
    package enum Exception: Sendable {
        case lookAlike
        case notPlain
        /// Another waiting request in the list has its payment ID.
        case repeatedID
    }

    package let caller: String
    /// The caller's own words.
    package let name: String
    /// In all states. A text that the gateway repeats is here once.
    package let entries: [InboxEntry]
    /// The waiting plain payments without a warning.
    package let ordinary: PaymentGroup
    /// The waiting plain payments that may already have been signed.
    package let warned: PaymentGroup
    /// The other waiting requests.
    package let exceptions: [(entry: InboxEntry, cause: Exception)]

    /// The lists among these entries, in the order of their first requests.
    package static func all(in entries: [InboxEntry]) -> [InboxList] {
        var (places, lists) = ([[UInt8]: Int](), [(name: String, entries: [InboxEntry])]())
        for entry in entries {
            guard let name = entry.list else { continue }
            let key = Array("\(entry.text.caller)\0\(name)".utf8)
            let place = places[key] ?? lists.count
            if places.updateValue(place, forKey: key) == nil { lists.append((name, [])) }
            lists[place].entries.append(entry)
        }
        return lists.map { InboxList(named: $0.name, $0.entries) }
    }

    /// 32 hexadecimal digits, which stay the same while the list's rows change.
    package static func identifier(ofList name: String, by caller: String) -> String {
        Hex.encode(Array(sha256(Array("renclave/list-name/v1\0\(caller)\0\(name)".utf8)).prefix(16)))
    }

    private init(named name: String, _ given: [InboxEntry]) {
        caller = given[0].text.caller
        self.name = name
        var seen: Set<[UInt8]> = []
        let unique = given.map { (entry: $0, hash: sha256($0.text.bytes)) }.filter { seen.insert($0.hash).inserted }
        entries = unique.map(\.entry)

        let waiting = unique.filter { $0.entry.state == .waiting }
        let uses = Dictionary(waiting.compactMap(\.entry.text.paymentID).map { ($0, 1) }, uniquingKeysWith: +)
        var (rows, exceptions) = ([PaymentGroup.Row](), [(entry: InboxEntry, cause: Exception)]())
        for (entry, hash) in waiting {
            guard let payment = PlainPayment(entry.text) else {
                exceptions.append((entry, entry.text.texts(.lookAlike).isEmpty ? .notPlain : .lookAlike))
                continue
            }
            if let identifier = entry.text.paymentID, uses[identifier] != 1 {
                exceptions.append((entry, .repeatedID))
            } else {
                rows.append(PaymentGroup.Row(entry: entry, payment: payment, textHash: hash))
            }
        }
        ordinary = PaymentGroup(rows.filter { $0.entry.warning == nil })
        warned = PaymentGroup(rows.filter { $0.entry.warning != nil })
        self.exceptions = exceptions
    }

    /// For links and notices. It doesn't say which rows the list has.
    package var identifier: String { Self.identifier(ofList: name, by: caller) }

    /// The groups that have rows, the ordinary one first.
    package var groups: [PaymentGroup] { [ordinary, warned].filter { !$0.rows.isEmpty } }

    /// How many of its requests have this state.
    package func count(_ state: InboxEntry.State) -> Int { entries.count { $0.state == state } }
}

/// The gateway links no `Primitives`.
func sha256(_ bytes: [UInt8]) -> [UInt8] {
    var hash = [UInt8](repeating: 0, count: 32)
    // The input has this count, and the hash has 32 bytes.
    unsafe renclave_token_hash(bytes, bytes.count, &hash)
    return hash
}
