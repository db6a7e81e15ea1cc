// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Intent
import NodeAccess
import TextFormats

/// What a reader couldn't read, on any family of chains. Only ``stop`` keeps the chain from advancing.
struct Gaps: Sendable {
    /// The opening balances that the node didn't tell. They are given up.
    var openings: [Holding: ChainReader.Failure] = [:]
    /// The closing balances that it didn't tell, although their transactions are complete.
    var closings: [Holding: ChainReader.Failure] = [:]
    /// The holdings whose transactions may be incomplete for now. They keep their place.
    var unread: [Holding: ChainReader.Failure] = [:]
    /// The holdings whose transactions are gone for good, through a block.
    var lost: [Holding: BlockMark] = [:]
    /// Those of ``lost`` whose blocks are too many to read. Only TRX needs whole blocks.
    var skipped: Set<Holding> = []
    /// The EVM addresses whose code couldn't be read.
    var unknownCode: [String: ChainReader.Failure] = [:]
    /// Why the node as a whole has failed. The transactions that were found are certain, but no totals add up.
    var stop: ChainReader.Failure?

    var holdings: Set<Holding> { Set(openings.keys).union(closings.keys).union(unread.keys).union(lost.keys) }

    func lacksTransactions(of holding: Holding) -> Bool { unread[holding] != nil || lost[holding] != nil }

    func lacksTransactions(of address: String) -> Bool {
        unread.keys.contains { $0.address == address } || lost.keys.contains { $0.address == address }
    }
}

extension ChainHistory {
    /// So many addresses get a finding each. More of them share one.
    private static let mostNamed = 5
    private static let adviceForPast =
        "For a past period, pass the hourly runs' file with --state, or use an archive node. "
        + "That file has no balances from before its first run."

    /// - Parameters:
    ///   - isContinued: whether the next run takes up what was left unread.
    ///   - newcomers: addresses whose opening balances an ordinary node isn't expected to have.
    func findingsOfGaps(isContinued: Bool, newcomers: Set<String> = []) -> [Finding] {
        findingsOfLostBlocks + findingsOfSkippedBlocks + findingsOfOpenings(isContinued: isContinued, newcomers)
            + findingsOfUnread(isContinued: isContinued)
    }

    private var findingsOfLostBlocks: [Finding] {
        let pruned: [Holding: BlockMark] = gaps.lost.filter { !gaps.skipped.contains($0.key) }
        let byBlock = Dictionary(grouping: pruned) { $0.value.number }
        return byBlock.sorted { $0.key < $1.key }.map { number, holdings in
            let who = Self.named(Set(holdings.map(\.key.address))).joined(separator: ", ")
            let time = Moment(milliseconds: holdings.map(\.value.time).max() ?? 0).text
            return Finding(
                .uncheckable,
                "The node no longer has all history of \(who) through block \(number) (\(time)), so that part isn't "
                    + "checked. To check it, use --since and --until with a node that keeps its history.")
        }
    }

    private var findingsOfSkippedBlocks: [Finding] {
        Self.named(Set(gaps.skipped.map(\.address))).map { who in
            Finding(
                .uncheckable,
                "The TRX of \(who) is checked only by its balance, because one run reads at most a day's blocks. Run "
                    + "the check every hour with --state, or use --since and --until for one day at a time.")
        }
    }

    private func findingsOfOpenings(isContinued: Bool, _ newcomers: Set<String>) -> [Finding] {
        let (first, last) = (opening.block.number, closing.block.number)
        let missing = gaps.openings.filter { opening.balances[$0.key] == nil && !gaps.lacksTransactions(of: $0.key) }
        let advice = isContinued ? "Reading those requires an archive node." : Self.adviceForPast
        let stateless = Set(missing.filter { $0.value.lacksState }.keys.map(\.address))
        let dropped = Self.named(stateless.subtracting(newcomers)).map { who in
            Finding(
                .uncheckable,
                "The node no longer has the state of block \(first), so blocks \(first + 1) to \(last) are checked "
                    + "without the opening balances of \(who). \(advice)")
        }
        let failed = missing.filter { !$0.value.lacksState && gaps.closings[$0.key] == nil }
        return dropped
            + Self.named(Self.causes(in: failed)).map { group in
                Finding(
                    isContinued ? .uncheckable : .interrupted,
                    "The opening balances of \(group.who) couldn't be read at block \(first). \(group.cause)")
            }
    }

    private func findingsOfUnread(isContinued: Bool) -> [Finding] {
        let (kind, last) = (isContinued ? Finding.Kind.deferred : .interrupted, closing.block.number)
        var advice = isContinued ? "The next run continues from there." : Self.adviceForPast
        let unread = Self.causes(in: gaps.unread)
        let balances = Self.causes(in: gaps.closings.filter { closing.balances[$0.key] == nil })
            .merging(gaps.unknownCode.mapValues(\.sentence)) { one, _ in one }.filter { unread[$0.key] == nil }
        let findings = Self.named(balances).map { group in
            Finding(kind, "Not all balances of \(group.who) could be read at block \(last). \(group.cause) \(advice)")
        }
        if gaps.unread.keys.contains(where: canGiveUp) { advice += " To give them up instead, use --acknowledge." }
        return findings
            + Self.named(unread).map { group in
                Finding(
                    kind,
                    "Not all transactions of \(group.who) could be read through block \(last). \(group.cause) "
                        + advice)
            }
    }

    /// One sentence for each address.
    private static func causes(in failures: [Holding: ChainReader.Failure]) -> [String: String] {
        Dictionary(failures.map { ($0.key.address, $0.value.sentence) }) { one, other in min(one, other) }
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

    // MARK: The next run

    /// Whether a person can give up what is unread of a holding. That takes a second failure, so that acknowledging
    /// another finding doesn't skip blocks that the next run could read.
    func canGiveUp(_ holding: Holding) -> Bool { opening.behind[holding] != nil && closing.balances[holding] != nil }

    /// What the next run starts from. A balance that wasn't read is what the transactions have left, so the next one
    /// that is read is compared with the last one that was.
    func nextOpening(acknowledging acknowledges: Bool) -> ChainState {
        var state = closing
        let open = gaps.holdings
        let turnovers = Turnover.all(in: executions, of: Set(open.map(\.address)), after: opening)
        for holding in open {
            if gaps.unread[holding] != nil, !(acknowledges && canGiveUp(holding)) {
                state.behind[holding] = opening.position(of: holding)
                state.balances[holding] = opening.balances[holding]
                if holding.asset == Flow.coin { state.nonces[holding.address] = opening.nonces[holding.address] }
            } else if state.balances[holding] == nil, gaps.lost[holding] == nil, let old = opening.balances[holding] {
                let turnover = turnovers[holding] ?? Turnover()
                state.balances[holding] = (old + turnover.incoming).reduced(by: turnover.outgoing)
            }
            if state.balances[holding] == nil { state.unknown.insert(holding) }
        }
        return state
    }
}
