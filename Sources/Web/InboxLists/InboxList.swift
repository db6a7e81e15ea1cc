// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Crypto
import FoundationEssentials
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
        /// Its signer holds it for a removed recipient, or for a look-alike that the rules can't show.
        case doubt
        case notPlain
        /// Another request of this caller has its payment ID, and could be paid too.
        case repeatedID
        /// A person has rejected its payment ID, which must not come back unnoticed.
        case rejectedBefore
    }

    private typealias Hashed = (entry: InboxEntry, hash: [UInt8])
    /// Of all requests with a caller and a payment ID, in any list or in none.
    private typealias States = [[String]: [InboxEntry.State]]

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
        var (places, lists) = ([[UInt8]: Int](), [(name: String, texts: [Hashed])]())
        var (seen, states) = (Set<[UInt8]>(), States())
        for entry in entries {
            let hash = sha256(entry.text.bytes)
            guard seen.insert(hash).inserted else { continue }
            // A row that was rejected with its whole list can come again with that list.
            if let payment = entry.text.paymentID, entry.state != .rejected || entry.rejection?.isOfList != true {
                states[[entry.text.caller, payment], default: []].append(entry.state)
            }
            guard let name = entry.list else { continue }
            let key = Array("\(entry.text.caller)\0\(name)".utf8)
            let place = places[key] ?? lists.count
            if places.updateValue(place, forKey: key) == nil { lists.append((name, [])) }
            lists[place].texts.append((entry, hash))
        }
        return lists.map { InboxList(named: $0.name, $0.texts, states) }
    }

    /// 32 hexadecimal digits, which stay the same while the list's rows change.
    package static func identifier(ofList name: String, by caller: String) -> String {
        Hex.encode(Array(sha256(Array("renclave/list-name/v1\0\(caller)\0\(name)".utf8)).prefix(16)))
    }

    private init(named name: String, _ texts: [Hashed], _ states: States) {
        caller = texts[0].entry.text.caller
        self.name = name
        entries = texts.map(\.entry)
        var (rows, exceptions) = ([PaymentGroup.Row](), [(entry: InboxEntry, cause: Exception)]())
        for (entry, hash) in texts where entry.state == .waiting {
            guard let payment = PlainPayment(entry.text) else {
                exceptions.append((entry, entry.text.texts(.lookAlike).isEmpty ? .notPlain : .lookAlike))
                continue
            }
            let ofPayment = entry.text.paymentID.flatMap { states[[entry.text.caller, $0]] } ?? []
            let mayBePaid = ofPayment.contains(.approved) || ofPayment.contains(.signed)
            if entry.highlights.contains(where: { $0.kind == .doubt }) {
                exceptions.append((entry, .doubt))
            } else if ofPayment.contains(.rejected) {
                exceptions.append((entry, .rejectedBefore))
            } else if ofPayment.count(where: { $0 == .waiting }) > 1 || mayBePaid && entry.warning == nil {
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

    /// How many of its payments have a request in this state. After a restart, one payment has several requests, and
    /// counts as stale only if all of them are.
    package func count(_ state: InboxEntry.State) -> Int {
        Dictionary(grouping: entries) { $0.text.paymentID ?? Hex.encode($0.key) }.values.count { requests in
            state == .stale ? requests.allSatisfy { $0.state == .stale } : requests.contains { $0.state == state }
        }
    }
}

/// The gateway links no `Primitives`.
func sha256(_ bytes: [UInt8]) -> [UInt8] { Array(SHA256.hash(data: bytes)) }
