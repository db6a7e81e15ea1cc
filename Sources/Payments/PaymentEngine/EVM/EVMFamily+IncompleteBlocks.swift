// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A token transfer without an event is judged beside the account's other transfers in its block, and that result is
// never revised. With one of them missing, the balances prove nothing, and a paid payment would stay unknown. So a
// survey that may have missed one leaves the whole block to the next survey.

extension EVMFamily {
    /// Removes the receipts that must wait.
    ///
    /// - Returns: whether there were any.
    func postponeIncompleteBlocks(of survey: inout EVMSurvey, _ view: ChainView, in book: Book<Self>) -> Bool {
        let found = survey.lookups.compactMap { each in each.receipt.map { (slot: each.lookup.slot, block: $0.block) } }
        guard !found.isEmpty else { return false }
        let incomplete = incompleteBlocks(among: Dictionary(found) { one, _ in one }, survey, view, book)
        guard !incomplete.isEmpty else { return false }
        let isFull = survey.requested.count >= Self.mostLookups
        // The next survey would have no room for the rest either.
        if isFull, found.allSatisfy({ incomplete.contains($0.block) }) { return false }
        survey.lookups.removeAll { each in each.receipt.map { incomplete.contains($0.block) } ?? false }
        return true
    }

    /// - Parameter blocks: of the survey's receipts, by their nonces.
    private func incompleteBlocks(
        among blocks: [Slot: Int64], _ survey: EVMSurvey, _ view: ChainView, _ book: Book<Self>
    ) -> Set<Int64> {
        let missed = book.unmined.union(book.undecided).filter { $0 < view.count && blocks[$0] == nil }
        var incomplete: Set<Int64> = []
        for slot in missed where book.hasAttempt(.open, in: slot) {
            let transfers = lookup(of: slot, in: book).candidates.filter { $0.tokenTransfer != nil }
            guard !transfers.isEmpty else { continue }
            // Nonces are mined in their order, so it can share only the blocks of its nearest neighbours.
            let neighbours = [blocks.keys.filter { $0 < slot }.max(), blocks.keys.filter { $0 > slot }.min()]
            let requested = survey.requested.first { $0.slot == slot }?.candidates.map(\.id) ?? []
            let isNewToSurvey = book.unmined.contains(slot) && transfers.contains { !requested.contains($0.id) }
            for block in neighbours.compactMap({ $0.flatMap { blocks[$0] } }) {
                // A node can lack a receipt for long, which must not delay what events have proved.
                if isNewToSurvey || survey.judgedByBalances.values.contains(block) { incomplete.insert(block) }
            }
        }
        return incomplete
    }
}
