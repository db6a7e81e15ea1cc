// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Decimals
import QuotedText
import Session
import SignerAPI
import Tables
import TextFormats

/// The row of a list that names its columns.
struct ListHeader {
    enum Column: String, CaseIterable {
        case id, to, amount, note, currency, network, from, token

        static let required = [Self.id, .to, .amount]

        /// In lower case, without spaces and punctuation. The first is our own, and wins over the others.
        fileprivate var headings: [String] {
            switch self {
            case .id: ["id", "paymentid", "reference", "ref", "invoice", "invoiceid", "invoicenumber", "externalid"]
            case .to:
                [
                    "to", "address", "toaddress", "recipient", "recipientaddress", "receiver", "receiveraddress",
                    "destination", "destinationaddress", "walletaddress",
                ]
            case .amount: ["amount", "value"]
            case .note: ["note", "notes", "description", "comment"]
            case .currency: ["currency", "asset", "symbol", "token", "coin", "tokensymbol"]
            case .network: ["network", "chain", "chainid", "blockchain"]
            case .from: ["from", "fromaddress", "sender", "senderaddress"]
            case .token: ["tokenaddress", "tokencontract", "contract", "contractaddress"]
            }
        }
    }

    /// In the column `token_type` of Safe's CSV Airdrop, which also lists NFTs.
    private static let payableTypes = ["", "erc20", "native"]

    let start: SavedTable.Start
    private let choices: [Int: ColumnChoices.Choice]
    /// The columns that could have each meaning, the best first.
    private let candidates: [Column: [Int]]
    private let places: [Column: Int]
    private let placeOfTokenType: Int?
    private let unit: AmountUnit?

    private var headings: [String] { start.header.cells }

    static func find(in text: [UInt8], choices: ColumnChoices) throws(CommandFailure) -> ListHeader {
        try choices.requireMeanings(
            among: Column.allCases.flatMap(\.headings),
            listed: "id, to, amount, note, currency, chain, from or token_address")
        var nearest: ListHeader?
        for start in SavedTable.possibleStarts(of: text) {
            let header = ListHeader(start, choices: choices.applied(to: start.header))
            if header.missing.isEmpty {
                try choices.requireApplicable(to: start.header)
                try header.requireOneColumnForEachMeaning()
                return header
            }
            if header.missing.count < nearest?.missing.count ?? Column.required.count { nearest = header }
        }
        throw nearest?.failureForMissingColumns
            ?? .failed(
                "The list has no header row with the columns id, to and amount.",
                hint: "Add id,to,amount,note as the first row, or name your own headings with --column "
                    + "HEADING=MEANING. Separate cells with commas, semicolons or tabs.")
    }

    private init(_ start: SavedTable.Start, choices: [Int: ColumnChoices.Choice]) {
        let plain = start.header.cells.map(\.lettersAndDigits)
        // In Safe's CSV Airdrop, `id` is that of an NFT.
        let isAirdrop = plain.contains("tokentype")
        let free = plain.indices.filter { choices[$0] == nil && !(isAirdrop && plain[$0] == "id") }
        var candidates: [Column: [Int]] = [:]
        for column in Column.allCases {
            let chosen = column.headings.flatMap { heading in plain.indices.filter { choices[$0] == .meaning(heading) }
            }
            let named = column.headings.flatMap { heading in free.filter { plain[$0] == heading } }
            candidates[column] = chosen.isEmpty ? named : chosen
        }
        self.start = start
        self.choices = choices
        self.candidates = candidates
        places = candidates.compactMapValues(\.first)
        placeOfTokenType = free.first { plain[$0] == "tokentype" }
        unit = candidates[.amount]?.first.flatMap { AmountUnit(heading: start.header[$0]) }
    }

    private var missing: [Column] { Column.required.filter { places[$0] == nil } }

    private var failureForMissingColumns: CommandFailure {
        let found = start.header.listed
        let names = missing.map(\.rawValue).joined(separator: " and ")
        let hint =
            missing.contains(.id)
            ? "Add a payment_id column with an ID such as INV-0007 in each row. The ID prevents a row from being "
                + "paid twice. If a column already has such IDs, add --column HEADING=id."
            : "Add the missing column, or name it with --column HEADING=\(missing[0].rawValue)."
        let hasTokenID =
            missing.contains(.id) && placeOfTokenType != nil
            && headings.contains { $0.lettersAndDigits == "id" }
        let aside = hasTokenID ? #" In a list with a token_type column, "id" means an NFT's token ID."# : ""
        return .failed("The list has no column for \(names). Its headings are \(found).\(aside)", hint: hint)
    }

    private func requireOneColumnForEachMeaning() throws(CommandFailure) {
        for column in Column.allCases {
            guard let found = candidates[column], found.count > 1 else { continue }
            let (best, rival) = (headings[found[0]], headings[found[1]])
            guard best.lettersAndDigits != rival.lettersAndDigits else {
                throw .failed(
                    "The header in row \(start.header.number) has a duplicate column. Remove or rename one of the two.")
            }
            // Beside our own heading, `address` or `reference` is only further information, as in released lists.
            let isOwn = best.lettersAndDigits == column.rawValue && Column.required.contains(column)
            if choices[found[0]] == nil, isOwn || column == .note { continue }
            throw .failed(
                "Both \(best.shown) and \(rival.shown) could be the \(column.rawValue) column.",
                hint: "Remove one of them, or name it with --ignore HEADING.")
        }
    }

    // MARK: Other columns

    private var unreadPlaces: [Int] {
        let width = headings.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
        return (0..<width).filter { !places.values.contains($0) && $0 != placeOfTokenType }
    }

    var others: [String] { unreadPlaces.map { headings[$0] }.filter { !$0.isEmpty } }

    /// The heading of the IDs, if it only suggests them. In many exports, a reference repeats every month.
    var guessedIDHeading: String? {
        guard let place = places[.id], choices[place] == nil else { return nil }
        return ["reference", "ref"].contains(headings[place].lettersAndDigits) ? headings[place] : nil
    }

    /// The columns that are neither read nor named in an option.
    func unreadColumns(in rows: [SavedTable.Row], choices: ColumnChoices) -> [UnreadColumn] {
        let read = places.values + [placeOfTokenType].compactMap(\.self)
        var columns = UnreadColumn.all(in: start.header, read: read, choices: choices, test: test(for:at:))
        // The cells of a flawed row may be in the wrong columns. It is refused anyway.
        for row in rows where start.flaw(of: row) == nil { columns.record(row) }
        return columns
    }

    /// For the headings that are harmless only in a list of payments.
    private func test(for heading: String, at place: Int) -> HarmlessHeadings.Test? {
        let isFurtherText = (Column.id.headings + Column.note.headings).contains(heading)
        if isFurtherText || candidates[.to, default: []].contains(place) { return HarmlessHeadings.anyCell }
        // An option has chosen another amount, which is probably in the same currency as this one.
        if Column.amount.headings.contains(heading), places[.amount].flatMap({ choices[$0] }) != nil {
            return { cell, row in
                let symbol = (try? TypedAmount(amount(in: row.cells), pointIsDecimal: true))?.symbol
                return [headings[place], cell].allSatisfy { text in
                    symbol.flatMap { AmountUnit(heading: text)?.counts($0) } ?? true
                }
            }
        }
        switch heading {
        case "invoicecurrency": return { cell, row in cell.isEmpty || amount(in: row.cells).hasSuffix(" \(cell)") }
        // A lower one may be what is still owed.
        case "balance":
            return { cell, row in
                guard let balance = Self.number(in: cell) else { return false }
                return Self.number(in: self.cell(.amount, in: row.cells)).map { $0 <= balance } ?? false
            }
        default: return nil
        }
    }

    private static func number(in cell: String) -> DecimalAmount? {
        let text = FormattedAmount(cell).text
        let amount = try? TypedAmount(text.contains(where: \.isLetter) ? text : "\(text) USD", pointIsDecimal: true)
        return amount.flatMap { DecimalAmount($0.text.prefix { $0 != " " }) }
    }

    /// Offers the meaning that the samples of a column suggest.
    func advice(for column: UnreadColumn) -> String? {
        if ["memo", "remarks", "verwendungszweck", "libellé", "concepto"].contains(column.heading.lettersAndDigits) {
            return "Payments can't carry a memo. To show it to approvers, use \(column.option(meaning: "note"))"
        }
        let kinds: [(meaning: String, noun: String, fits: (String) -> Bool)] = [
            ("amount", "amount that you still owe", { Self.number(in: $0) != nil && $0.first?.isLetter != true }),
            ("to", "recipient", \.isPayableAddress),
            ("currency", "asset", { AmountUnit.symbols.contains($0.uppercased()) }),
            ("chain", "chain", { ChainName($0) != nil }),
        ]
        return kinds.first { column.values.allSatisfy($0.fits) }
            .map { "If that is the \($0.noun), use \(column.option(meaning: $0.meaning))" }
    }

    // MARK: Rows

    /// By row number, for each amount that may continue in the next cell.
    func flawsOfSplitAmounts(in rows: [SavedTable.Row]) -> [Int: String] {
        guard start.separator == ",", let place = places[.amount] else { return [:] }
        let neighbor: SplitAmounts.Neighbor =
            switch places.first(where: { $0.value == place + 1 })?.key {
            case .note: .note
            case .id, nil: .other
            case .to, .amount, .currency, .network, .from, .token: .checked
            }
        let numbers = SplitAmounts(place: place, neighbor: neighbor, width: headings.count).rowNumbers(in: rows)
        return rows.filter { numbers.contains($0.number) }.reduce(into: [:]) { flaws, row in
            flaws[row.number] = """
                A comma may have split the amount \("\(row[place]),\(row[place + 1])".shown) into two cells. Put the \
                amount in quotation marks. If it really is \(row[place].shown), you can also add .00 to it.
                """
        }
    }

    /// Empty if the row ends before it.
    func cell(_ column: Column, in cells: [String]) -> String {
        guard let place = places[column], place < cells.count else { return "" }
        return cells[place]
    }

    /// With its symbol, which can stand in a column of its own.
    func amount(in cells: [String]) -> String {
        let (amount, currency) = (FormattedAmount(cell(.amount, in: cells)).text, cell(.currency, in: cells))
        let hasSymbol = amount.contains(where: \.isWhitespace) && amount.contains(where: \.isLetter)
        return hasSymbol || currency.isEmpty ? amount : "\(amount) \(currency)"
    }

    /// Whether cells that are not read as a payment have the form of one, so that it would be left out unnoticed.
    func holdsPayment(_ cells: [String]) -> Bool {
        let amount = FormattedAmount(String(cell(.amount, in: cells).drop { $0 == "\"" })).text
        guard !cell(.to, in: cells).isEmpty else { return false }
        if !cell(.id, in: cells).isEmpty, amount.first?.isNumber == true { return true }
        // A title such as `May 2027` also reads as a symbol and a number.
        let words = self.amount(in: cells).split { $0.isWhitespace || $0 == "\"" }
        return amount.contains(where: \.isNumber) && words.contains { AmountUnit.symbols.contains(String($0)) }
    }

    /// Whether a stray quotation mark has pulled payments into one of its cells.
    func hidesPayment(_ row: SavedTable.Row) -> Bool {
        row.innerLines.contains { line in
            holdsPayment(line.split(separator: start.separator, omittingEmptySubsequences: false).map(String.init))
        }
    }

    func read(_ row: SavedTable.Row, pointIsDecimal: Bool) throws(PaymentList.Fault) -> PaymentList.Row {
        func fault(_ sentence: String) -> PaymentList.Fault { PaymentList.Fault(row: row.number, sentence) }
        func optional(_ column: Column) -> String? {
            cell(column, in: row.cells).isEmpty ? nil : cell(column, in: row.cells)
        }
        if let flaw = start.flaw(of: row) { throw fault(flaw) }
        if hidesPayment(row) { throw fault(SavedTable.mergedRows) }
        if let place = placeOfTokenType, !Self.payableTypes.contains(row[place].lowercased()) {
            throw fault("The signer can pay coins and ERC-20 tokens, but not \(row[place].shown).")
        }
        for column in Column.required where optional(column) == nil {
            throw fault("The \(column.rawValue) column is empty.")
        }
        let identifier = cell(.id, in: row.cells)
        if let flaw = PaymentList.flaw(ofID: identifier) { throw fault(flaw) }
        let amount = try readAmount(in: row, pointIsDecimal: pointIsDecimal)
        let note = cell(.note, in: row.cells).split { $0.isNewline || $0 == "\t" }.joined(separator: " ")
        var read = PaymentList.Row(
            number: row.number, id: PaymentID(identifier).text, to: cell(.to, in: row.cells), amount: amount,
            note: note.isEmpty ? nil : note)
        read.network = optional(.network)
        read.sender = optional(.from)
        // An empty cell in that column stands for the coin.
        read.token = places[.token] == nil ? nil : cell(.token, in: row.cells)
        try read.readChainPrefixes()
        return read
    }

    /// As the signer takes it.
    private func readAmount(in row: SavedTable.Row, pointIsDecimal: Bool) throws(PaymentList.Fault) -> String {
        let (written, currency) = (cell(.amount, in: row.cells), cell(.currency, in: row.cells))
        let formatted = FormattedAmount(written)
        func fault(_ sentence: String) -> PaymentList.Fault { PaymentList.Fault(row: row.number, sentence) }
        let typed: TypedAmount
        do {
            typed = try TypedAmount(amount(in: row.cells), pointIsDecimal: pointIsDecimal)
        } catch .malformed where formatted.isNegative {
            throw fault(
                "The amount \(written.shown) is negative. Subtract a credit from its bill, and delete this row.")
        } catch {
            let lacksAsset = error == .malformed && currency.isEmpty && (places[.token] != nil || formatted.sign != nil)
            let advice = lacksAsset ? " Add a currency column." : ""
            throw fault("The amount \(amount(in: row.cells).shown) \(error.words).\(advice)")
        }
        var symbol = typed.symbol
        if !currency.isEmpty, symbol.lowercased() != currency.lowercased() {
            guard AmountUnit(fiat: symbol)?.counts(currency) == true else {
                throw fault("The amount \(typed.text.shown) doesn't match the currency \(currency.shown).")
            }
            symbol = currency
        }
        let amount = "\(typed.text.prefix { $0 != " " }) \(symbol)"
        if let unit, !unit.counts(symbol) {
            throw fault(
                "The amount is under the heading \(cell(.amount, in: headings).shown), but this row would pay "
                    + "\(amount.shown). Amounts aren't converted. Write each one in its own asset, under the "
                    + "heading \"amount\".")
        }
        if let sign = formatted.sign, AmountUnit(heading: sign)?.counts(symbol) != true {
            throw fault(
                "The amount \(written.shown) has the sign \(sign.shown), but this row would pay \(amount.shown). "
                    + "Amounts aren't converted.")
        }
        return amount
    }
}
