// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// One payment, with its repeats and replacements. ``PaymentBook`` decides which signatures belong to it.
package struct SignedPayment: Sendable {
    /// What a payment keeps of one signature.
    package struct Signature: Sendable {
        /// Milliseconds since 1970, UTC.
        package let time: Int64
        /// The name of its entry.
        package let entry: String
        package let caller: String?
        package let note: String?
        package let transactionID: String?
        package let approvers: [String]
        /// The name that its wallet had in the rules.
        package let walletName: String?
        package let isImported: Bool
        /// Whether the report asks for its caller and its wallet.
        package let isWanted: Bool
        /// The book's number for the nonce that its entry states, and for the one that its transaction first had.
        let statedNonce: Int
        let nonce: Int
    }

    /// What only the chain can settle.
    package enum Doubt: Equatable, Sendable {
        /// It was signed for this many nonces, and the chain can execute each.
        case severalNonces(Int)
        /// Its caller gave the same ID to a payment that moves something else.
        case sharedID
        /// The payment with this entry was signed for one of its nonces.
        case sharedNonce(entry: String)
        /// A cancellation was signed for one of its nonces.
        case cancellation
    }

    /// Its `payment_id`.
    package internal(set) var identifier: String?
    package let walletID: String?
    /// Without the fee and change. Empty in the entries of the earliest releases.
    package let movements: [Movement]
    /// The oldest first.
    package internal(set) var signatures: [Signature] = []
    /// Those that were signed for one of its nonces, the oldest first.
    package internal(set) var cancellations: [Signature] = []
    /// Another payment for one of its nonces: its index in the book, and its first entry.
    var rivalIndex: Int?
    var rival: String?
    var sharesIdentifier = false

    package var callers: [String] { signatures.compactMap(\.caller).distinct }
    package var notes: [String] { signatures.compactMap(\.note).distinct }
    package var approvers: [String] { signatures.flatMap(\.approvers).distinct }
    package var transactionIDs: [String] { signatures.compactMap(\.transactionID).distinct }
    package var cancellationIDs: [String] { cancellations.compactMap(\.transactionID).distinct }

    /// The first signature for each nonce. The chain can execute each of these, so the payment belongs to every period
    /// that has one. Otherwise an old ID could hide it in an old report.
    package var payable: [Signature] {
        guard signatures.count > 1 else { return signatures }
        var used: Set<Int> = []
        return signatures.filter { signature in
            let isFirst = !used.contains(signature.nonce)
            used.formUnion([signature.nonce, signature.statedNonce])
            return isFirst
        }
    }

    package var doubts: [Doubt] {
        var doubts: [Doubt] = []
        if case let count = payable.count, count > 1 { doubts.append(.severalNonces(count)) }
        if sharesIdentifier { doubts.append(.sharedID) }
        if let rival { doubts.append(.sharedNonce(entry: rival)) }
        if !cancellations.isEmpty { doubts.append(.cancellation) }
        return doubts
    }
}

extension Array where Element: Hashable {
    /// Without repeats, in the same order.
    var distinct: [Element] {
        guard count > 1 else { return self }
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}
