// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Networks
import NodeAccess
package import Operations
package import Signer
import TextFormats

extension NodeReport {
    /// Judges the node. A failure stops payments or their recovery, and a warning doesn't.
    package var findings: [(point: String, finding: Finding)] {
        let paths = " The URL must serve both wallet/ and walletsolidity/, which java-tron has on separate ports."
        var cure = "Check --node and --node-header-file."
        if case .tron? = chain?.network.family { cure += paths }
        let network = facts.finding(cure: cure) { .ok("The node is on \($0.chain).") }
        guard case .success(let facts) = facts else { return [("network", network)] }
        return [
            ("network", network), ("freshness", facts.age.finding(facts.judge(age:))),
            ("finality", facts.finality.finding(facts.judge(finality:))),
            ("history", facts.history.finding(facts.judge(history:))), ("reads", facts.judgeReads()),
            ("deposits", facts.judgeDeposits()),
        ]
    }
}

extension NodeReport.Facts {
    /// Ten of Ethereum's blocks.
    private static let oldestEVMBlock = Duration.seconds(120)
    private static let syncCure = "Wait for the node to sync, or use another node."

    private var isSolana: Bool { if case .solana = chain.network.family { true } else { false } }

    fileprivate func judge(age: Duration) -> Finding {
        let seconds = "\(max(0, age.components.seconds))".withThousands
        let text = "Its \(isSolana ? "finalized" : "newest") block is \(seconds) s old."
        let cure = "\(Self.syncCure) Also check this machine's clock."
        guard let oldestView else {
            return age <= Self.oldestEVMBlock
                ? .ok(text) : .warning("\(text) That's normal only for a chain that mines on demand.", cure: cure)
        }
        guard age > oldestView else { return .ok(text) }
        return .failure("\(text) Payments wait while it's older than \(oldestView.components.seconds) s.", cure: cure)
    }

    fileprivate func judge(finality: NodeReport.Finality) -> Finding {
        func text(_ lag: Int64) -> String { "Its final block is \("\(lag)".withThousands) behind its newest." }
        return switch finality {
        case .follows(let lag): .ok(text(lag))
        case .stalled(let lag): .failure("\(text(lag)) That's too far to build transactions.", cure: Self.syncCure)
        case .missing:
            .warning(
                "The node reports no finalized block. On a chain that should have one, no payment becomes final "
                    + "until it does. On others, the signer waits for 12 confirmations.",
                cure: "Wait for the node to sync, or set the signer's --confirmations to a depth that is safe.")
        }
    }

    fileprivate func judge(history: NodeReport.History) -> Finding {
        switch history {
        case .reaches(let block): .ok("It has the history of \(isSolana ? "slot" : "block") \(block).")
        case .short:
            .warning(
                "It has less than a day of history, so it can't recover or reconcile older payments.",
                cure: isSolana
                    ? "Raise the node's --limit-blockstore-size, or use a provider with full history."
                    : "Use a full node for those tasks, or wait: a lite node keeps the history since its snapshot.")
        case .noArchive:
            .warning(
                "It doesn't serve old balances. Payments work, but reconciling a past period doesn't.",
                cure: "Use an archive node for renclave audit reconcile. In geth, that's --gcmode archive.")
        case .closed:
            .failure(
                "It's a lite node that doesn't look up transactions, so the signer won't pay through it.",
                cure: "Set node.openHistoryQueryWhenLiteFN = true in java-tron's configuration.")
        case .missing:
            .failure(
                "It doesn't report the outcomes of earlier transactions, which a recovery requires.",
                cure: isSolana
                    ? "Start the node with --enable-rpc-transaction-history, or use a provider whose "
                        + "getSignatureStatuses searches the full history."
                    : #"Set storage.transHistory.switch = "on" in java-tron's configuration, or use another node."#)
        case .noSample:
            .unchecked("The sampled blocks have no transaction to look up.", cure: "Run this again on a busier chain.")
        }
    }

    /// A signer that only pays needs none of this.
    fileprivate func judgeDeposits() -> Finding {
        guard let flaw = flawForDeposits else { return .ok("It serves the reads for watching deposits.") }
        return .warning("\(flaw.sentence) Payments work without that, but reconciliation may not.", cure: flaw.cure)
    }

    /// Reports the most serious kind of problem, with every method that has it.
    fileprivate func judgeReads() -> Finding {
        var (essential, others) = ([String](), [String]())
        var limit: ChainReader.Failure?
        for read in reads {
            guard case .failure(let failure) = read.outcome else { continue }
            if failure.isRateLimit {
                limit = failure
            } else if read.isForPayments {
                essential.append("\(read.method): \(failure.sentence)")
            } else {
                others.append("\(read.method): \(failure.sentence)")
            }
        }
        let cure = "Enable these methods in the node's configuration or your provider's plan, or use another node."
        guard essential.isEmpty else { return .failure((essential + others).joined(separator: " "), cure: cure) }
        if let limit { return .failure(limit.sentence, cure: rateCure) }
        guard others.isEmpty else {
            return .warning("\(others.joined(separator: " ")) Payments don't require this.", cure: cure)
        }
        guard !reads.isEmpty else { return .unchecked("No method was tried.", cure: "Fix the other checks first.") }
        let skipped = reads.filter { $0.outcome == nil }.map(\.method)
        guard !skipped.isEmpty else { return .ok("The responses of \(reads.count) more methods can be read.") }
        return .unchecked(
            "Recent blocks have no transaction to try \(skipped.joined(separator: " and ")) on. The others work.",
            cure: "Run this again after a token transfer on this chain.")
    }
}

private let rateCure = "Pass your plan's limit as --node-rate, and check that its quota isn't used up."

extension Result where Failure == ChainReader.Failure {
    fileprivate func finding(
        cure: String = "Check the node's log or your provider's plan, or use another node.",
        _ judge: (Success) -> Finding
    ) -> Finding {
        switch self {
        case .success(let value): judge(value)
        case .failure(let failure): .failure(failure.sentence, cure: failure.isRateLimit ? rateCure : cure)
        }
    }
}
