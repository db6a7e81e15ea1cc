// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentEngine
import PaymentJournal
import SignerAPI

/// Finds the payment that a row may stand for, if it's to be cancelled under an ID that the signer has never seen. The
/// ID may be mistyped, or come from another column of the file, and `cancelled` would then be read as being about that
/// payment.
struct MeantPayments {
    private let records: Records
    /// The IDs that the request names or cancels with its list, so that it reports them anyway.
    private var covered: Set<String>
    private var announcedIDs: Set<String> = []
    /// The IDs that may yet be paid, by their recipients.
    private var pending: [String: [String]] = [:]
    /// The first of them for each amount, because a row's recipient can be wrong too.
    private var pendingAmounts: [String: String] = [:]

    /// - Parameters:
    ///   - ids: those of the request.
    ///   - list: the one that is cancelled with them.
    init(beside ids: Set<String>, andList list: String?, caller: String, in records: Records) throws {
        self.records = records
        covered = ids
        if let list {
            let unpaid = try records.unpaidReports(ofList: list, caller: caller).compactMap { $0.payment.id }
            covered.formUnion(unpaid.map { PaymentID($0).text })
        }
        for payment in try records.pendingPayments() {
            add(pending: payment.id, of: payment.summary.amount, to: payment.summary.recipient)
        }
        for name in try records.announcedLists(of: caller) {
            for row in try records.announcedRows(ofList: name, caller: caller) {
                let id = PaymentID(row.id)
                announcedIDs.insert(id.text)
                guard try records.report(withID: id, caller: caller) == nil else { continue }
                add(pending: id.text, of: row.amount, to: row.to)
            }
        }
    }

    private mutating func add(pending id: String?, of amount: String?, to recipient: String?) {
        guard let id, !covered.contains(PaymentID(id).text) else { return }
        if let recipient { pending[recipient, default: []].append(id) }
        if let amount = amount.flatMap(WrittenPayment.plain), pendingAmounts[amount] == nil {
            pendingAmounts[amount] = id
        }
    }

    /// The same transfer under another ID, or any payment to the recipient or of the amount that may yet be paid.
    func id(insteadOf id: PaymentID, of amount: String?, to recipient: String, effect: [UInt8]) throws -> String? {
        guard !announcedIDs.contains(id.text) else { return nil }
        let open = pending[recipient] ?? []
        let equal = try records.idsOfPayments(withEffect: effect).filter { !covered.contains(PaymentID($0).text) }
        if let toRecipient = equal.first(where: open.contains) ?? open.first { return toRecipient }
        if let amount = amount.flatMap(WrittenPayment.plain), let ofAmount = pendingAmounts[amount] { return ofAmount }
        return equal.last
    }
}
