// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Session
package import SignerAPI

/// A signer's check of a list, in which each row is either complete or an error.
package struct CheckedRows: Sendable {
    /// A payment with its name and symbol resolved.
    package struct Entry: Sendable {
        package let to: String
        package let name: String?
        package let amount: String
        package let chain: ChainName
        /// The address that pays.
        package let from: String
        /// The token's contract; nil for the coin, and for a row that is not to pay.
        package let token: String?
        /// What the rules would say; nil if the payment is signed or cancelled.
        package var forecast: String?
        package var explanation: String?
        /// What the journal has for its id.
        package let payment: ReportedPayment?
        /// Whether a person has rejected its ID, and who, if that is known.
        package let wasRejected: Bool
        package let rejectedBy: String?
        /// When a person last rejected its whole list, unless the row was rejected alone.
        package let listRejected: Int64?
        /// Whether it's over the whole limit of a budget.
        package let exceedsLimit: Bool
        /// Whether it must wait for room in a budget, once it's approved.
        package let waitsForBudget: Bool
        /// The doubt about the recipient, for which it's held.
        package let warning: String?
        /// Whether it would replace the terms of ``payment``.
        package let corrects: Bool
        /// Whether it's held because its list was.
        package let isListHeld: Bool
        /// How it was stopped, if the journal has no payment that shows that.
        package let loggedStop: String?
        /// What the journal remembers of the row that ``payment`` came from.
        package let rememberedRow: String?
    }

    package let response: CheckedList
    /// In the order of the request.
    package let entries: [Result<Entry, SignerRefusal>]

    init(_ response: CheckedList, count: Int) throws(CommandFailure) {
        guard response.payments.count == count else { throw .unexpectedAnswer }
        self.response = response
        entries = try response.payments.map { row throws(CommandFailure) in
            if let refusal = row.error { return .failure(refusal) }
            guard let to = row.to, let amount = row.amount, let chain = row.chain.flatMap(ChainName.init),
                let from = row.from
            else { throw .unexpectedAnswer }
            return .success(
                Entry(
                    to: to, name: row.recipientName, amount: amount, chain: chain, from: from, token: row.token,
                    forecast: row.forecast, explanation: row.explanation, payment: row.payment,
                    wasRejected: row.wasRejected || row.listRejected == nil && row.payment?.isRejectedByPerson == true,
                    rejectedBy: row.rejectedBy, listRejected: row.listRejected, exceedsLimit: row.exceedsLimit,
                    waitsForBudget: row.waitsForBudget, warning: row.warning, corrects: row.corrects,
                    isListHeld: row.isListHeld, loggedStop: row.loggedStop, rememberedRow: row.row))
        }
    }
}
