// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import SignerAPI
import Tables

extension PaymentList {
    /// A cell that also says whom its row pays: an address beside a name, or a name beside an address.
    struct OtherRecipient: Sendable {
        let row: Int
        let heading: String
        let text: String

        func fault(name: String, known: String, written: String) -> Fault? {
            let given = String(written.split(separator: ":").last ?? "")
            if known == given || given.isShapedLikeEVMAddress && known.lowercased() == given.lowercased() { return nil }
            return fault("The rules have \(name.shown) at \(known), but this row has the address \(written.shown).")
        }

        /// - Parameter lookup: the signer's response for a payment to this name.
        func fault(beside address: String, lookup: CheckedRow) -> Fault? {
            if let known = lookup.to { return fault(name: text, known: known, written: address) }
            // Otherwise, the rules have the name in another case, for another chain, or with a memo.
            if lookup.isUnknownName { return nil }
            return fault(
                "The rules don't have \(text.shown) at this row's address \(address), but seem to know that name.")
        }

        private func fault(_ cause: String) -> Fault {
            // Nothing to paste: that option would let every later address in the column pass.
            let advice = "Only if the column \(heading.shown) never says whom to pay, name it with --ignore."
            return Fault(row: row, "\(cause) Check which is right. \(advice)")
        }
    }

    /// Adds a fault for each row whose name has another address in the rules. Call this before paying.
    ///
    /// - Parameters:
    ///   - checked: the signer's response for ``rows``.
    ///   - check: asks the signer about other rows, which only serve to look up names.
    package mutating func refuseOtherAddresses(
        given checked: CheckedList, asking check: ([Row]) async throws -> CheckedList
    ) async throws {
        let others = Dictionary(grouping: otherRecipients, by: \.row)
        var lookups: [(cell: OtherRecipient, address: String, request: Row)] = []
        // A row that is signed stays paid, whatever has become of its name.
        for (row, entry) in zip(rows, checked.payments) where entry.forecast != nil {
            guard let address = entry.to else { continue }
            for cell in others[row.number] ?? [] where cell.text.lowercased() != entry.recipientName?.lowercased() {
                if cell.text.isPayableAddress {
                    if let fault = cell.fault(name: row.to, known: address, written: cell.text) { faults.append(fault) }
                    continue
                }
                var request = Row(
                    number: row.number, id: "name lookup \(lookups.count)", to: cell.text, amount: row.amount, note: nil
                )
                request.network = entry.chain
                lookups.append((cell, address, request))
            }
        }
        for start in stride(from: 0, to: lookups.count, by: Self.mostRows) {
            let page = lookups[start...].prefix(Self.mostRows)
            let found = try await check(page.map { $0.request })
            faults += zip(page, found.payments).compactMap { $0.cell.fault(beside: $0.address, lookup: $1) }
        }
    }
}
