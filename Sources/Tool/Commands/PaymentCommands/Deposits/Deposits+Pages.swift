// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import QuotedText
import SignerAPI
import TextFormats

// A signer's deposits, scans and balances as people read them. Each `options` is ``SignerURLOptions/repeated``.

extension ReportedDeposit {
    static let headings = ["MINED", "STATE", "CUSTOMER", "AMOUNT", "CHAIN", "ID"]

    /// Its row in a list.
    var cells: [String] { [blockTime, state.rawValue, customer, amount.asMoney, chainWord, id] }

    /// All that is known of it.
    var page: [String] {
        var page = LabelledLines()
        page.add("ID", id)
        page.add("State", state.rawValue)
        page.addBelow(meaning)
        page.add("Amount", amount.asMoney)
        page.add("Customer", customer)
        page.add("To", "\(address) on \(chainWord)")
        page.add("From", all: from)
        page.add("Token", token)
        page.add("Transaction", transaction)
        page.add("Mined", "\(blockTime), in block \(block)")
        if let sweep { page.add("Sweep", sweep.quoted) }
        return page.lines
    }

    private var customer: String { number.map { "\($0)" } ?? data.quoted }

    private var meaning: String {
        switch state {
        case .received: "It stays on its address until the backend credits it."
        case .held: "It isn't offered or swept. While it's on its address, later money stays there too."
        case .credited: "It's swept once its address has enough credited money, and no earlier deposit is uncredited."
        case .swept: "It was credited, and has left its address."
        case .tooSmall: "It's below the minimum, so it isn't offered. Such money is swept with credited deposits."
        }
    }
}

extension WatchStatus {
    func page(options: String) -> [String] {
        var page = LabelledLines()
        page.add("Deposits since", "\(since). Earlier ones start as held.")
        page.add("Highest number", "\(highest)")
        page.add("Backend", lastHeard.map { "last polled at \($0)" } ?? "hasn't sent its highest number yet")
        if let warning { page.add("WARNING", warning) }
        for chain in chains {
            page.addGap()
            chain.add(to: &page, options: options)
        }
        return page.lines
    }
}

extension ChainStatus {
    private static let mostNamedWallets = 3
    private static let steps = "docs/operating/deposit-alerts.md"

    fileprivate func add(to page: inout LabelledLines, options: String) {
        func count(_ number: Int64) -> String { "\(number)".withThousands }
        page.add("Chain", scan.chainWord)
        let mined = scan.blockTime.map { ", mined at \($0)" } ?? ""
        page.add("Read up to", scan.block.map { "block \($0)\(mined)" } ?? "no block yet")
        if scan.readCount < scan.addressCount {
            page.add("First scan", "\(count(scan.readCount)) of \(count(scan.addressCount)) addresses read")
        } else {
            page.add("Addresses", count(scan.addressCount))
        }
        let waiting = "\(count(uncreditedCount)) received, \(count(heldCount)) held"
        page.add("Deposits", "\(waiting), \(count(unsweptCount)) credited but not swept")
        if let problem { page.add("PROBLEM", problem) }
        page.add("Sweeps wait", all: sweepWaits.map { "\($0.symbol): \($0.explanation)" })
        if aboveBudgetCount > 0 {
            page.add("ABOVE BUDGET", "\(count(aboveBudgetCount)). See \(Self.steps)")
        }
        if unverifiedCount > 0 {
            page.add("UNVERIFIED", "\(count(unverifiedCount)). See \(Self.steps)")
        }
        guard unexplainedCount > 0 else { return }
        page.add("UNEXPLAINED", "\(count(unexplainedCount)). Their deposits aren't offered. To see why, run:")
        for data in unexplainedWallets.prefix(Self.mostNamedWallets) {
            page.addBelow("renclave deposits check\(options) \(data.asArgument)")
        }
    }
}

extension CheckedHolding {
    /// - Parameter data: its wallet's seed data.
    func page(of data: String, options: String) -> [String] {
        var page = LabelledLines()
        func add(_ label: String, _ quantity: String?) {
            if let quantity { page.add(label, "\(quantity) \(symbol)".asMoney) }
        }
        page.add("Address", "\(address) on \(chainWord)")
        page.add("State", "\(symbol) \(state.rawValue)" + (block.map { " at block \($0)" } ?? ""))
        if let explanation { page.addBelow(explanation) }
        add("Balance", balance)
        add("Transfers", books)
        add("Remainder", remainder)
        add("Sweepable", sweepable)
        guard state == .unexplained, let remainder else { return page.lines }
        let terms = "--chain \(chainWord.shellWord) --remainder=\("\(remainder) \(symbol)".shellWord)"
        page.add("Next", "The signer keeps trying. If no node has the missing transfers, run:")
        page.addBelow("renclave deposits accept\(options) \(terms) \(data.asArgument)")
        return page.lines
    }
}

extension String {
    /// As the last argument of a command to paste.
    fileprivate var asArgument: String { (hasPrefix("-") ? "-- " : "") + visible(within: 256).shellWord }
}
