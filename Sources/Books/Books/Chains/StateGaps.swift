// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// The nonces, balances and code that a node didn't tell. Each concerns one address, and stops no other check.
///
/// Transfer events and receipts need no state, so an address with a gap is still checked by those.
struct StateGaps: Sendable {
    /// The addresses whose state at the start of the period is gone for good.
    var lost: Set<String> = []
    /// The addresses whose state at the end couldn't be read, with the node's reason.
    var unread: [String: String] = [:]
    /// The addresses whose state at the start couldn't be read for another reason, with that reason.
    var unopened: [String: String] = [:]
    /// The addresses that may be contracts, because their code couldn't be read.
    var unknownCode: Set<String> = []
    /// The balances that are unknown for one of these reasons.
    var holdings: Set<Holding> = []

    /// So many addresses get a finding each. More of them share one.
    private static let mostNamed = 5

    func lacksOpening(of address: String) -> Bool { lost.contains(address) || unopened[address] != nil }

    /// - Parameter isContinued: whether the next run takes up what was left unread.
    func findings(from first: Int64, through last: Int64, isContinued: Bool) -> [Finding] {
        var findings = Self.named(lost).map {
            Finding(
                .uncheckable,
                "The node no longer has the state of block \(first), so blocks \(first + 1) to \(last) are checked "
                    + "without the opening balances of \($0). Reading those requires an archive node.")
        }
        // The check stays where it is, until the node tells those or a person gives them up.
        findings += Self.named(unopened).map {
            Finding(.doubtful, "The opening balances of \($0.who) couldn't be read at block \(first). \($0.cause)")
        }
        let advice = isContinued ? "The next run continues from there." : "Reading them may require an archive node."
        return findings
            + Self.named(unread).map {
                Finding(
                    isContinued ? .deferred : .interrupted,
                    "Not all balances and nonces of \($0.who) could be read at block \(last). \($0.cause) \(advice)")
            }
    }

    private static func named(_ causes: [String: String]) -> [(who: String, cause: String)] {
        Dictionary(grouping: causes.keys) { causes[$0] ?? "" }.sorted { $0.key < $1.key }.flatMap { cause, addresses in
            named(Set(addresses)).map { ($0, cause) }
        }
    }

    private static func named(_ addresses: Set<String>) -> [String] {
        let sorted = addresses.sorted()
        guard sorted.count > mostNamed else { return sorted }
        return ["\(sorted.prefix(2).joined(separator: ", ")) and \((sorted.count - 2).counting("other", "others"))"]
    }
}

extension ChainBooks {
    /// What the next run starts from. A balance that wasn't read is what the transactions have left, so the next one
    /// that is read is compared with the last one that was.
    var nextOpening: ChainState? {
        guard let history else { return nil }
        var state = history.closing
        let turnovers = Turnover.all(in: history.executions, of: Set(wallets.keys))
        for holding in history.gaps.holdings where state.balances[holding] == nil {
            let turnover = turnovers[holding] ?? Turnover()
            let left = history.opening.balances[holding].map { ($0 + turnover.incoming).reduced(by: turnover.outgoing) }
            // The file keeps a nonce with its coins. Zero is safe for those, because any surplus counts as received.
            state.balances[holding] = left ?? (holding.asset == Flow.coin ? .zero : nil)
        }
        return state
    }
}
