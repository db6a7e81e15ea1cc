// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Networks
import QuotedText
import Session

/// A column that no one has given a meaning. Its heading and its values tell whether it could decide a payment.
package struct UnknownColumn {
    /// What it may contain.
    package enum Kind: CaseIterable {
        case hash, state, memo, chain, symbol, wallet, setting
    }

    /// Why it can't be ignored without asking.
    package struct Doubt: Equatable {
        package let kind: Kind
        let heading: String
        /// The first row that shows it, and its cell.
        package let row: Int
        let value: String
    }

    private typealias Cell = (row: Int, text: String)

    private let heading: String
    private let words: [String]
    private let hasBlanks: Bool
    /// Those that aren't empty, and say more than the rest of their row.
    private let cells: [Cell]

    /// - Parameter isKnown: whether a cell only repeats what is used for its row anyway, such as its symbol.
    package init(_ heading: String, at place: Int, in rows: [SavedTable.Row], isKnown: (String, SavedTable.Row) -> Bool)
    {
        self.heading = heading
        words = heading.lowercaseWords
        hasBlanks = rows.contains { $0[place].isEmpty }
        cells = rows.filter { !$0[place].isEmpty && !isKnown($0[place], $0) }.map {
            ($0.number, $0[place].withoutTextFormula.cut(toScalars: 200))
        }
    }

    /// nil if the column is harmless.
    package func doubt(among kinds: [Kind]) -> Doubt? {
        for kind in kinds {
            guard let cell = evidence(of: kind) ?? (isHeading(of: kind) ? cells.first : nil) else { continue }
            return Doubt(kind: kind, heading: heading, row: cell.row, value: cell.text)
        }
        return nil
    }

    // MARK: The heading

    private func isHeading(of kind: Kind) -> Bool {
        switch kind {
        case .hash: has("hash", "txid", "txhash", "signature") || isOne(of: "tx", "txn", "txnid", "transactionid")
        case .state: isHeadingOfState
        case .memo: has("memo", "memos", "destinationtag", "desttag") || isOne(of: "tag")
        case .chain: has("chain", "chainid", "network", "blockchain", "netzwerk") && !has("fee")
        case .symbol: has("currency", "ccy", "asset", "token", "coin", "symbol", "ticker", "währung") && !has("id")
        case .wallet: has("wallet", "payer") || isOne(of: "payfrom", "sendfrom", "fromaccount", "sourceaccount")
        case .setting:
            has("nonce", "gaslimit", "gasprice", "maxfee", "calldata", "decimals", "scheduled", "dryrun", "seedtype")
                || isOne(of: "gas", "data", "unit", "tokenid", "assetid", "schedule", "scheduledat", "executeat")
                || isOne(of: "executiondate", "payon", "payafter", "notbefore")
        }
    }

    private var isHeadingOfState: Bool {
        if words.contains(where: Self.closedStates.contains) || has("donotpay", "exclude", "ignore") { return true }
        guard has("status", "state", "approved", "approval", "include") || isOne(of: "pay", "send", "ok", "active")
        else { return false }
        // A postal address has a state, such as CA.
        if has("state"), cells.allSatisfy({ $0.text.count == 2 && $0.text.allSatisfy(\.isUppercase) }) { return false }
        // The column is harmless only if it clears every row.
        guard !hasBlanks else { return true }
        if has("approved", "approval"), has("by", "on", "at", "date") { return false }
        let clearing = has("status", "state") ? Self.openStates : Self.openStates.union(["yes", "true"])
        return !cells.allSatisfy { clearing.contains($0.text.lettersAndDigits) }
    }

    private func has(_ some: String...) -> Bool { some.contains { words.contains($0) || words.joined() == $0 } }

    private func isOne(of headings: String...) -> Bool { headings.contains(words.joined()) }

    // MARK: The values

    private static let openStates: Set<String> = ["approved", "unpaid", "notpaid", "topay", "due", "overdue", "open"]
    private static let closedStates: Set<String> = [
        "paid", "sent", "mined", "done", "complete", "completed", "settled", "processed", "executed", "refunded",
        "cancel", "cancelled", "canceled", "void", "voided", "rejected", "declined", "denied", "failed", "deleted",
        "duplicate", "disputed", "blocked", "frozen", "hold", "held", "skip", "skipped", "pending", "draft", "bezahlt",
        "storniert", "payé", "annulé", "pagado", "cancelado",
    ]
    private static let flags: Set<String> = ["yes", "no", "y", "n", "true", "false", "x", "✓", "✔", "ja", "nein"]
    private static let tokenStandards = ["erc20", "trc20", "bep20", "spl"]

    private func evidence(of kind: Kind) -> Cell? {
        switch kind {
        case .hash: cells.first { Self.isTransaction($0.text) }
        case .state: cells.first { Self.isClosedState($0.text) } ?? (marksSomeRows ? cells.first : nil)
        case .chain: first(ifHalfAre: Self.isChain)
        case .symbol: first { AmountUnit.symbols.contains($0.uppercased()) }
        case .wallet: cells.first { $0.text.isPayableAddress }
        case .memo, .setting: nil
        }
    }

    /// One employee named Sol doesn't make a column of symbols.
    private func first(ifHalfAre isOfKind: (String) -> Bool) -> Cell? {
        let matching = Set(cells.map(\.text)).filter(isOfKind)
        let found = cells.filter { matching.contains($0.text) }
        return 2 * found.count >= cells.count ? found.first : nil
    }

    /// Whether it is a column of checkboxes that differ.
    private var marksSomeRows: Bool {
        let values = Set(cells.map { $0.text.lowercased() })
        return values.isSubset(of: Self.flags) && (hasBlanks || values.count > 1)
    }

    /// `Paid`, `on hold` and `paid on 3 May` are states, but the department `Paid Media` is not.
    private static func isClosedState(_ text: String) -> Bool {
        let words = text.lowercaseWords.drop { ["already", "on", "was", "payment", "partially", "fully"].contains($0) }
        if ["donotpay", "dontpay", "donotsend", "notapproved"].contains(where: words.joined().hasPrefix) {
            return true
        }
        guard let first = words.first, closedStates.contains(first) else { return false }
        guard let next = words.dropFirst().first else { return true }
        return next.contains(where: \.isNumber)
            || ["on", "by", "in", "at", "of", "via", "out", "until", "last", "already", "approval"].contains(next)
    }

    private static func isTransaction(_ text: String) -> Bool {
        // A link to a block explorer has it in its path.
        text.utf8.count >= 64
            && text.split { !$0.isLetter && !$0.isNumber }.contains {
                (64...88).contains($0.utf8.count) && ChainName.transactionID(in: String($0)) != nil
            }
    }

    /// Short chain IDs are also quantities and cost centers.
    private static let chainWords = Set(
        EVMChain.all.flatMap { [$0.word.lettersAndDigits, $0.name.lettersAndDigits] }
            + EVMChain.all.filter { $0.identifier > 1000 }.map { "\($0.identifier)" }
            + Network.all.map(\.name.lettersAndDigits) + tokenStandards + ["mainnet", "testnet", "devnet"])

    private static func isChain(_ text: String) -> Bool {
        let words = text.lowercaseWords
        return chainWords.contains(words.joined()) || words.first == "eip155"
            || words.count == 2 && words.allSatisfy(chainWords.contains)
    }
}

extension UnknownColumn.Doubt {
    /// Names the column and its value.
    package var finding: String {
        let suspicion =
            switch kind {
            case .hash: "may be a transaction that has already paid this row"
            case .state: "may say whether this row should be processed"
            case .memo: "may be a memo that the recipient needs, and payments can't include one"
            case .chain: "may be this row's chain"
            case .symbol: "may be this row's asset"
            case .wallet: "may be the wallet that should pay or be paid"
            case .setting: "may be a setting that this command can't honor"
            }
        return "The column \(heading.shown) contains \(value.shown), which \(suspicion)."
    }

    /// The option that ignores the column, ready to paste.
    package var ignoreOption: String { "--ignore \(typedHeading.shellWord)" }

    /// The option that gives the column a meaning, ready to paste.
    package func option(meaning: String) -> String { "--column \("\(typedHeading)=\(meaning)".shellWord)" }

    /// Punctuation is optional, so a heading with a line break can be typed without it.
    private var typedHeading: String {
        heading.quoted == "\"\(heading)\"" && !heading.hasPrefix("-") ? heading : heading.lettersAndDigits
    }
}
