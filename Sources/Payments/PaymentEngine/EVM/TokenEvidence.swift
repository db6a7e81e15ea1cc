// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import SignerAPI

/// One of the account's transactions with its receipt.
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
    /// What one survey has found. The journal can have gained or forgotten other transactions of their blocks.
    private(set) var mined: [MinedTransaction]
    /// The blocks of which ``mined`` has all the sender's token transfers. Only their balances prove anything.
    private(set) var wholeBlocks: Set<Int64> = []
    /// Those that the node hasn't shown in full, and why.
    var unreadBlocks: [Int64: SignerError] = [:]

    init(sender: EthereumAddress, mined: [MinedTransaction]) {
        self.sender = sender
        self.mined = mined
    }

    /// - Parameter rest: the sender's token transfers in that block that ``mined`` lacks.
    mutating func complete(block: Int64, with rest: [MinedTransaction]) {
        mined += rest
        wholeBlocks.insert(block)
    }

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
    func result(
        of wanted: TokenTransfer, inBlock block: Int64, recipient: BalanceChange, sender: BalanceChange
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
        return isExact && wholeBlocks.contains(block) ? .paid : .unverified
    }
}

extension EVMNode {
    /// For a token transfer without an event. Its result is never revised, so it is judged beside the whole block.
    ///
    /// - Returns: nil until the node shows that block. That delays only this payment, because a node that limits its
    ///   responses may never do so.
    func result(
        ofUnproven transaction: MinedTransaction, _ evidence: inout TokenEvidence
    ) async throws(SignerError) -> Receipt.Result? {
        let block = transaction.receipt.block
        guard evidence.unreadBlocks[block] == nil else { return nil }
        if !evidence.wholeBlocks.contains(block) {
            do {
                let missing = try await missingTransfers(beside: transaction, evidence)
                evidence.complete(block: block, with: missing)
            } catch {
                evidence.unreadBlocks[block] = error
                return nil
            }
        }
        if let result = evidence.result(of: transaction) { return result }
        do {
            return try await resultByBalances(of: transaction, evidence)
        } catch {
            // The node has pruned that state. One that only lags is asked again.
            guard error.isOfNode, try await header(of: .number(block)) != nil else { throw error }
            return .unverified
        }
    }

    /// - Throws: also if the node lags, or a reorg has come between its responses.
    private func missingTransfers(
        beside transaction: MinedTransaction, _ evidence: TokenEvidence
    ) async throws(SignerError) -> [MinedTransaction] {
        let own = transaction.receipt
        let lag = SignerError(.nodeUnavailable, "The node doesn't have all of that block yet.")
        guard let transfers = try await tokenTransfers(from: evidence.sender, inBlock: own.block),
            transfers[own.id] != nil
        else { throw lag }
        let listed = evidence.mined.filter { transfers[$0.receipt.id] != nil }
        guard listed.allSatisfy({ $0.receipt.blockHash == own.blockHash }) else { throw lag }
        // The journal doesn't know the content of every transaction that it has recovered from the audit log.
        let known = Set(listed.filter { $0.candidate.tokenTransfer != nil }.map(\.receipt.id))
        var missing: [MinedTransaction] = []
        for id in transfers.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) where !known.contains(id) {
            guard let receipt = try await receipt(of: id), receipt.blockHash == own.blockHash else { throw lag }
            let candidate = EVMSurveyRequest.Candidate(id: id, isCancellation: false, tokenTransfer: transfers[id])
            missing.append(MinedTransaction(candidate: candidate, receipt: receipt))
        }
        return missing
    }

    private func resultByBalances(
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
        let (recipient, sender) = (try await change(of: wanted.recipient), try await change(of: evidence.sender))
        // A contract that tells no balance is no token, and its `transfer` can have moved anything.
        if sender.after == nil, try await !hasCode(wanted.token, at: .number(block)) { return .movedNothing }
        return evidence.result(of: wanted, inBlock: block, recipient: recipient, sender: sender)
    }
}
