// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import SignerAPI

/// A transaction of the journal with its receipt.
struct MinedTransaction: Sendable {
    let candidate: EVMSurveyRequest.Candidate
    let receipt: NodeReceipt
}

/// Decides what a mined transaction did. Some tokens return false instead of reverting, so a token counts as paid only
/// with its `Transfer` event, or with the exact change of both balances.
struct TokenEvidence: Sendable {
    /// A balance before and after a block. Both are nil if the contract tells none.
    typealias BalanceChange = (before: Amount?, after: Amount?)

    let sender: EthereumAddress
    /// All that one survey has found.
    let mined: [MinedTransaction]

    /// nil if only balances can tell.
    func result(of transaction: MinedTransaction) -> Receipt.Result? {
        if transaction.candidate.isCancellation { return .cancellation }
        guard transaction.receipt.succeeded else { return .reverted }
        guard let wanted = transaction.candidate.tokenTransfer, wanted.amount != .zero else { return .paid }
        let events = transaction.receipt.transfers.filter {
            $0.transfer.token == wanted.token && $0.transfer.amount != .zero
        }
        // The amount can differ, because some tokens take a fee.
        if events.contains(where: { $0.sender == sender && $0.transfer.recipient == wanted.recipient }) { return .paid }
        guard events.isEmpty else { return .unverified }
        let emitsEvents = mined.contains { $0.receipt.transfers.contains { $0.transfer.token == wanted.token } }
        return emitsEvents ? .movedNothing : nil
    }

    func details(of transaction: MinedTransaction) -> ReceiptDetails {
        var details = ReceiptDetails(fee: transaction.receipt.fee)
        guard let wanted = transaction.candidate.tokenTransfer else { return details }
        let events = transaction.receipt.transfers.filter {
            $0.sender == sender && $0.transfer.token == wanted.token && $0.transfer.recipient == wanted.recipient
        }
        details.compare(sent: wanted.amount, received: events.map(\.transfer.amount))
        return details
    }

    /// For a transaction without an event. Other transfers in its block can blur the balances, and then nothing is
    /// claimed, because both `mined` and `failed` could be false.
    ///
    /// - Parameter usedNonces: by the sender in that block. If ``mined`` has fewer, one of the others can have paid.
    func result(
        of wanted: TokenTransfer, inBlock block: Int64, usedNonces: Int64, recipient: BalanceChange,
        sender: BalanceChange
    ) -> Receipt.Result {
        guard let before = recipient.before, let after = recipient.after, let had = sender.before,
            let has = sender.after
        else { return .unverified }
        if before == after, had == has, wanted.recipient != self.sender { return .movedNothing }
        let inBlock = mined.filter { $0.receipt.block == block && $0.receipt.succeeded }.compactMap(
            \.candidate.tokenTransfer
        )
        .filter { $0.token == wanted.token }
        let sent = inBlock.map(\.amount).reduce(.zero, +)
        let received = inBlock.filter { $0.recipient == wanted.recipient }.map(\.amount).reduce(.zero, +)
        let isExact = after == before + received && had == has + sent
        let isWholeBlock = mined.count { $0.receipt.block == block } == usedNonces
        return isExact && isWholeBlock ? .paid : .unverified
    }
}

extension EVMNode {
    func resultByBalances(
        of transaction: MinedTransaction, _ evidence: TokenEvidence
    ) async throws(SignerError) -> Receipt.Result {
        guard let wanted = transaction.candidate.tokenTransfer else { return .unverified }
        let block = transaction.receipt.block
        func change(of holder: EthereumAddress) async throws(SignerError) -> TokenEvidence.BalanceChange {
            (
                try await balance(of: holder, in: wanted.token, at: .number(max(block - 1, 0))),
                try await balance(of: holder, in: wanted.token, at: .number(block))
            )
        }
        do {
            let (recipient, sender) = (try await change(of: wanted.recipient), try await change(of: evidence.sender))
            // A contract that tells no balance is no token, and its `transfer` can have moved anything.
            if sender.after == nil, try await !hasCode(wanted.token, at: .number(block)) { return .movedNothing }
            let first = try await count(of: evidence.sender, at: .number(max(block - 1, 0)))
            let end = try await count(of: evidence.sender, at: .number(block))
            return evidence.result(
                of: wanted, inBlock: block, usedNonces: end - first, recipient: recipient, sender: sender)
        } catch {
            // The node has pruned that state. One that only lags is asked again.
            guard error.isOfNode, try await header(of: .number(block)) != nil else { throw error }
            return .unverified
        }
    }
}
