// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// What the node has said about the transactions with one nonce.
struct Finding: Sendable {
    let nonce: Int64
    /// All that were looked up.
    let hashes: [[UInt8]]
    /// nil if none of them is mined.
    let receipt: Receipt?
    /// Whether the chain has counted the nonce for long, although none of them is mined.
    var isLost = false
}

extension HeldNonce {
    fileprivate mutating func enter(_ finding: Finding, on chain: ChainView) {
        if receipt != nil, finding.receipt == nil { resendAt = .now }
        receipt = finding.receipt
        if let receipt {
            stage = chain.stage(of: receipt)
        } else {
            stage = finding.isLost ? .settled : .pending
        }
    }

    /// Bad news waits for a final block, because it leads people to pay again.
    ///
    /// - Parameter mined: the transaction of the receipt.
    /// - Returns: nil while the payment is open.
    fileprivate func outcome(of payment: Payment, mined: StoredTransaction?) -> (PaymentState, String?)? {
        guard let receipt, let mined else {
            guard stage == .settled else { return nil }
            return (.outcomeUnknown, "A transaction that the journal does not have has used its nonce.")
        }
        let isOwn = mined.payment == payment.number
        if isOwn, !mined.cancels, receipt.succeeded { return (.mined, nil) }
        guard isFinal else { return nil }
        if isOwn, !mined.cancels { return (.failed, "It was mined, but reverted. Only its fee was paid.") }
        let hash = "0x\(Hex.encode(mined.hash))"
        if mined.cancels { return (.cancelled, "The cancellation \(hash) was mined in its place.") }
        return (.replaced, "The transaction \(hash) of another payment was mined in its place.")
    }
}

extension Records {
    /// The newest first, because that is most likely mined.
    func hashes(at held: HeldNonce) throws -> [[UInt8]] {
        let sql = "SELECT hash FROM transactions WHERE sender = ? AND nonce = ? ORDER BY number DESC"
        return try database.run(sql, [held.sender, held.nonce]).map { try $0["hash"] }
    }

    /// - Returns: the payments whose state has changed.
    func enter(_ findings: [Finding], of sender: Sender, on chain: ChainView) throws -> [Payment] {
        var sender: Sender = try numbered(sender.number)
        guard sender.isCurrent else { return [] }
        var changed: [Payment] = []
        for finding in findings {
            // A transaction that was signed or withdrawn meanwhile makes the finding void.
            guard var held = try held(finding.nonce, of: sender.number), try hashes(at: held) == finding.hashes else {
                continue
            }
            held.enter(finding, on: chain)
            try save(held)
            if held.stage == .settled { try dropBytes(at: held) }
            changed += try restatePayments(at: held)
            guard held.receipt != nil else { continue }
            sender.nextNonce = max(sender.nextNonce, held.nonce + 1)
            sender.minedCount = max(sender.minedCount, held.nonce + 1)
            if held.isFinal { sender.finalCount = max(sender.finalCount, held.nonce + 1) }
        }
        try save(sender)
        return changed
    }

    /// Gives each payment that holds a nonce the state that follows from it.
    ///
    /// - Returns: those whose state has changed.
    @discardableResult
    func restatePayments(at held: HeldNonce) throws -> [Payment] {
        let all = try transactions(at: held)
        let mined = all.first { $0.hash == held.receipt?.hash }
        var changed: [Payment] = []
        for number in Set(all.map(\.payment)).sorted() {
            var payment: Payment = try numbered(number)
            let isOpen = payment.state.isUnderway
            if let (state, explanation) = held.outcome(of: payment, mined: mined) {
                guard payment.state != state else { continue }
                payment.enter(state, explanation)
            } else {
                guard !isOpen else { continue }
                payment.enter(.sent, "The node no longer has the block that had its nonce.")
                payment.since = .now
            }
            try save(payment)
            changed.append(payment)
        }
        return changed
    }
}
