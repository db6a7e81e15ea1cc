// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Networks
import RuleAnalysis

extension ChainBooks {
    /// A token that keeps shares instead of balances rounds by a few of its smallest units in each transfer.
    private static let roundingPerTransfer: UInt64 = 10
    /// No transaction on Tron is mined later than this after it is signed, and hardly any on Solana.
    private static let longestLife: Int64 = 3 * 86_400_000
    /// Nearly all expire sooner. An older signature therefore doesn't excuse a loss, and only leaves a doubt.
    private static let usualLife: Int64 = 3_600_000

    func lines(of history: ChainHistory) -> [LedgerLine] {
        let turnovers = Turnover.all(in: history.executions, of: Set(wallets.keys), after: history.opening)
        let coins = wallets.keys.map { Holding.coin(of: $0) }
        let lines = Set(history.closing.balances.keys).union(turnovers.keys).union(coins).map { holding in
            LedgerLine(
                holding, opening: history.opening.balances[holding], turnovers[holding] ?? Turnover(),
                closing: history.closing.balances[holding],
                derivesIncoming: holding.asset == Flow.coin && history.derivesIncomingCoins,
                isComplete: !history.gaps.lacksTransactions(of: holding))
        }.filter { !$0.isEmpty }
        return lines.map { (key: sortKey(of: $0.holding), line: $0) }.sorted { $0.key < $1.key }.map(\.line)
    }

    private func sortKey(of holding: Holding) -> String {
        "\(wallets[holding.address] ?? "")\0\(holding.address)\0\(unit(of: holding.asset).symbol)"
    }

    mutating func reportBalances(in history: ChainHistory, covered: ClosedRange<Int64>) {
        let own = ledger.filter { !history.contracts.contains($0.holding.address) }
        let differing = own.filter { $0.difference != .none && $0.difference != .unknown }
        var transfers: [Holding: UInt64] = [:]
        for execution in differing.isEmpty ? [] : history.executions {
            for holding in execution.holdings { transfers[holding, default: 0] += 1 }
        }
        for line in differing {
            let isCovered = covered.upperBound >= history.closing.block.time
            reportDifference(in: line, transfers: transfers[line.holding, default: 0], isCovered: isCovered)
        }
        // Someone who gives up an unread holding must first see what it has lost.
        let pruned = own.filter { line in
            let isUnread = history.gaps.unread[line.holding] != nil
            return isUnread ? history.canGiveUp(line.holding) : history.gaps.lost[line.holding] != nil
        }
        let unseen = pruned.isEmpty ? [:] : unseenTransactions(in: history)
        for line in pruned {
            reportFall(in: line, unseen: unseen[line.holding.address] ?? [], history, covered: covered)
        }
        reportUnknownBalances(besides: history.gaps.holdings)
    }

    /// Whether an asset's balances change only by its transfers. A token's contract can change them as it likes.
    private func isExact(_ asset: String) -> Bool {
        if case .solana = chain.network.family { return true }
        return asset == Flow.coin || (chain.known?.tokens ?? []).contains { $0.contract == asset }
    }

    /// How much of a holding can vanish by rounding.
    private func rounding(of asset: String, transfers: UInt64) -> Amount {
        isExact(asset) ? .zero : Amount(Self.roundingPerTransfer * (transfers + 1))
    }

    private mutating func reportDifference(in line: LedgerLine, transfers: UInt64, isCovered: Bool) {
        let (wallet, asset) = (name(of: line.holding.address), line.holding.asset)
        let rebasing = "\(unit(of: asset).symbol) is a rebasing token, whose balances can't be reconciled"
        switch line.difference {
        case .none, .unknown: break
        case .surplus(let amount):
            let fact = "\(wallet) has \(money(amount, of: asset)) more than its transactions account for."
            let omission = "node isn't reporting every transfer."
            report(.uncheckable, "\(fact) \(isExact(asset) ? "The" : "Either \(rebasing), or the") \(omission)")
        case .missing(let amount):
            let fact = "\(wallet) has \(money(amount, of: asset)) less than its transactions account for."
            if amount <= rounding(of: asset, transfers: transfers) {
                report(.uncheckable, "\(fact) Such rounding suggests that \(rebasing).")
            } else if !isExact(asset) {
                report(
                    .doubtful,
                    "\(fact) Either \(rebasing), or it was unwrapped, or the node has left out a transfer. Look the "
                        + "address up in a block explorer.")
            } else if asset == Flow.coin, !isCovered {
                // A balance can be all that shows of a payment after the logs end.
                report(
                    .interrupted,
                    "\(fact) The available audit logs may end too early. Run the check again with up-to-date logs "
                        + "from every instance.")
            } else {
                report(.unexplained, fact)
            }
        }
    }

    private mutating func reportUnknownBalances(besides gaps: Set<Holding>) {
        let unknown = Dictionary(
            grouping: ledger.filter { $0.difference == .unknown && !gaps.contains($0.holding) }, by: \.holding.asset)
        for (asset, lines) in unknown.sorted(by: { $0.key < $1.key }) {
            let who = lines.count == 1 ? name(of: lines[0].holding.address) : "\(lines.count) addresses"
            let why =
                asset == Flow.coin
                ? "Nodes don't keep past balances, so the opening balance has to come from an earlier run with --state."
                : "The token contract doesn't report a balance."
            report(.uncheckable, "The \(unit(of: asset).symbol) balance of \(who) can't be reconciled. \(why)")
        }
    }

    // MARK: Blocks that were given up

    /// The logged transactions that no run has seen mined, by their payer.
    private func unseenTransactions(in history: ChainHistory) -> [String: [LoggedTransaction]] {
        let mined = Set(history.executions.lazy.filter { $0.signer != nil }.map(\.id))
        let start = history.opening.earliest.time - Self.longestLife
        let unseen = log.transactions.filter { transaction in
            guard !mined.contains(transaction.id ?? "") else { return false }
            if let nonce = transaction.nonce, let first = history.opening.nonces[transaction.payer] {
                return nonce >= first
            }
            return transaction.time >= start && !paid.contains(transaction)
        }
        return Dictionary(grouping: unseen, by: \.payer)
    }

    /// Without its transactions, a balance still can't fall by more than the log has signed for.
    private mutating func reportFall(
        in line: LedgerLine, unseen: [LoggedTransaction], _ history: ChainHistory, covered: ClosedRange<Int64>
    ) {
        let (holding, asset) = (line.holding, line.holding.asset)
        let whole = LedgerLine(
            holding, opening: line.opening, line.turnover, closing: line.closing, derivesIncoming: false)
        let isUnread = history.gaps.unread[holding] != nil
        guard case .missing(let fall) = whole.difference,
            let end = isUnread ? history.closing.block : history.gaps.lost[holding]
        else { return }
        let start = history.opening.position(of: holding).time
        let signed = unseen.filter { $0.time <= end.time + Permissions.clockSkew }
        let live = signed.filter { $0.nonce != nil || $0.time >= start - Self.usualLife }
        var amounts = live.flatMap(\.flows).filter { $0.asset == asset }.map(\.amount)
        amounts += log.permissions.filter { $0.holding == holding }.map(\.flow.amount)
        if asset == Flow.coin { amounts += live.map { $0.highestFee ?? Amount.highest } }
        let most = amounts.reduce(rounding(of: asset, transfers: UInt64(signed.count)), +)
        guard fall > most else { return }
        let isLogged = covered.contains(start) && covered.contains(end.time) && adoptions[holding.address] ?? 0 <= start
        let isProof =
            isLogged && isExact(asset) && signed.isEmpty && amounts.isEmpty && !log.delegators.contains(holding.address)
        let kind: Finding.Kind = isProof ? .unexplained : .doubtful
        let fate = isUnread ? "couldn't be read" : "the node no longer has"
        report(
            isUnread ? .deferred : kind,
            "In the blocks that \(fate), \(name(of: holding.address)) lost "
                + "\(money(fall.reduced(by: most), of: asset)) more than the audit log has signatures for. Look the "
                + "address up in a block explorer.")
    }
}

extension ChainName {
    /// The tool's own entry for this chain. A test network has none.
    var known: KnownChain? {
        let number = UInt64(id)
        return number == nil && id != network.name ? nil : KnownChain.find(network, chainID: number)
    }
}
