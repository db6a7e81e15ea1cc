// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI

// Which of the journal's payments the engine signs by itself. A service continues all of them, and a command only
// those that it was given.

extension Engine {
    func maySign(_ payment: Payment<Family>) -> Bool {
        if settings.isDepositAddress, !payment.isSweepToOwnWallet { return false }
        return settings.continuesAllPayments || payment.id.map(givenIDs.contains) == true
    }

    mutating func take(given ids: Set<String>) {
        guard !settings.continuesAllPayments else { return }
        for id in ids.sorted() where !givenIDs.contains(id) {
            givenIDs.insert(id)
            // The schedule drops a payment whose turn comes before it's given.
            if let payment = book.payment(withID: id), payment.continues(as: settings.caller) {
                schedule.resume(payment, at: now)
            }
        }
    }

    /// The price of any other payment is raised only to cancel it, or while it holds up one that the engine may sign.
    /// That happens only behind the gateway's fence.
    func raisable(among slots: [Slot]) -> [Slot] {
        guard !settings.continuesAllPayments || settings.isDepositAddress else { return slots }
        // A payment that waits for room has no slot yet, and all of them hold it up.
        if !settings.isDepositAddress, !hasRoom,
            book.payments.values.contains(where: { $0.continues(as: settings.caller) && maySign($0) })
        {
            return slots
        }
        let own = book.unmined.filter { slot in
            guard let key = book.occupants(of: slot).last?.key, let payment = book[key] else { return false }
            return maySign(payment) || payment.isCancelRequested && !settings.isDepositAddress
        }
        guard !settings.isDepositAddress, let last = own.max() else { return slots.filter(own.contains) }
        return slots.filter { $0 <= last }
    }
}

extension Payment {
    /// The enclave checks that the recipient is that wallet.
    fileprivate var isSweepToOwnWallet: Bool { summary.toWallet != nil && id.flatMap { SweepID($0) } != nil }
}
