// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Decimals
import QuotedText
import Session
import SignerAPI
import Tables
import TextFormats

/// The row of a list that names its columns.
struct ListHeader {
    typealias Column = ListColumn

    /// More than any name in the rules has.
    private static let mostNameBytes = 256

    let layout: TableLayout<Column>
    private let unit: AmountUnit?
    /// For amounts that name none.
    private let asset: String?

    var start: SavedTable.Start { layout.start }
    private var places: [Column: Int] { layout.places }
    private var headings: [String] { start.header.cells }

    static func find(in text: [UInt8], choices: ColumnChoices) throws(CommandFailure) -> ListHeader {
        guard let layout = try TableLayout<Column>.find(in: text, choices: choices, mostRows: PaymentList.mostRows)
        else {
            throw .failed(
                "The list has no header row with the columns id, to and amount.",
                hint: "Add id,to,amount,note as the first row, or name your own headings with --column "
                    + "HEADING=MEANING. Separate cells with commas, semicolons or tabs.")
        }
        return ListHeader(layout)
    }

    private init(_ layout: TableLayout<Column>) {
        let heading = layout.places[.amount].map { layout.start.header[$0] } ?? ""
        self.layout = layout
        unit = AmountUnit(heading: heading)
        asset = layout.choices.asset ?? AmountUnit.asset(in: heading)
    }

    // MARK: Other columns

    var others: [String] {
        headings.indices.filter { !places.values.contains($0) }.map { headings[$0] }.filter { !$0.isEmpty }
    }

    /// The columns that say what is paid to whom.
    var termPlaces: Set<Int> { Set(places.filter { $0.key != .id && $0.key != .note }.values) }

    /// The heading of the IDs, as options name it.
    var idHeading: String { places[.id].map { layout.columns[$0].heading } ?? "" }

    /// The same for the amounts.
    var amountHeading: String { places[.amount].map { layout.columns[$0].heading } ?? "" }

    /// The heading of the IDs, if it only suggests them. In many exports, a reference repeats every month.
    var guessedIDHeading: String? {
        guard let place = places[.id], !layout.isChosen(.id) else { return nil }
        return ["reference", "ref"].contains(headings[place].lettersAndDigits) ? headings[place] : nil
    }

    /// - Parameter isExempt: whether the other cells of the row with this number don't matter.
    func refusal(
        exempting isExempt: @escaping (Int) -> Bool
    ) throws(CommandFailure) -> (failure: CommandFailure, faults: [RowFault])? {
        var review = TableLayout<Column>.Review(
            outcome: "Nothing was paid.", step: "Every row is paid, so first delete any that must not be.")
        review.isExempt = isExempt
        review.test = { ListHeader($0).test(for: $1) }
        review.asset = { ListHeader($0).missingAsset(isRefused: $1) }
        review.hint = { role in
            guard role == .id else {
                return "Add the missing column, or name it with --column HEADING=\(role.rawValue)."
            }
            return "Add a payment_id column with an ID such as INV-0007 in each row. The ID prevents a row from being "
                + "paid twice. If a column already has such IDs, add --column HEADING=id."
        }
        return try layout.refusal(review)
    }

    /// For the columns that are harmless only in a list of payments.
    private func test(for column: ColumnSample) -> HarmlessHeadings.Test? {
        let heading = column.heading
        if Column.id.isNamed(by: heading) { return HarmlessHeadings.anyCell }
        // Beside a name, the address is compared with that in the rules.
        if Column.to.isNamed(by: heading) {
            return { cell, row in
                let paid = self.cell(.to, in: row.cells)
                return !cell.isPayableAddress || !paid.isPayableAddress || cell.lowercased() == paid.lowercased()
            }
        }
        // A lower one may be what is still owed.
        if Column.isOwed(heading) {
            return { cell, row in
                guard let owed = Self.number(in: cell) else { return false }
                return Self.number(in: self.cell(.amount, in: row.cells)).map { $0 <= owed } ?? false
            }
        }
        // What is still owed already leaves out what was paid.
        if Column.isOwed(cell(.amount, in: headings)), heading.lowercaseWords.contains("paid") {
            return { cell, _ in cell.isEmpty || cell.isQuantity && cell.contains { ".,".contains($0) } }
        }
        guard Column.amount.isNamed(by: heading) else { return nil }
        // Unless the chosen amount has a unit of its own, it is probably in the same currency as this one.
        return { cell, row in
            guard unit == nil, let paid = try? TypedAmount(amount(in: row.cells), pointIsDecimal: true) else {
                return true
            }
            return [heading, cell].allSatisfy { AmountUnit(heading: $0)?.counts(paid.symbol) ?? true }
        }
    }

    static func number(in cell: String) -> DecimalAmount? {
        let text = FormattedAmount(cell).text
        let amount = try? TypedAmount(text.contains(where: \.isLetter) ? text : "\(text) USD", pointIsDecimal: true)
        return amount.flatMap { DecimalAmount($0.text.prefix { $0 != " " }) }
    }

    /// - Parameter isRefused: a token could be called `USD`, so that symbol alone is no reason to refuse the list.
    private func missingAsset(isRefused: Bool) -> (symbol: String, heading: String)? {
        guard asset == nil, let place = places[.amount] else { return nil }
        let amounts = layout.rows.filter { start.flaw(of: $0) == nil }.map { amount(in: $0.cells) }
        let symbols = Set(amounts.map { $0.filter(\.isLetter) }).subtracting([""])
        if symbols.isEmpty, amounts.contains(where: { !$0.isEmpty }) {
            let written = unit ?? layout.rows.first.flatMap { AmountUnit(heading: $0[place]) }
            return (written?.usualToken ?? "SYMBOL", headings[place])
        }
        guard isRefused, places[.currency] != nil, symbols.count == 1,
            let token = symbols.first.flatMap({ AmountUnit(fiat: $0)?.usualToken })
        else { return nil }
        return (token, headings[place])
    }

    /// The addresses beside names, and the names beside addresses.
    var otherRecipients: [PaymentList.OtherRecipient] {
        let applied = layout.choices.applied(to: start.header)
        let columns = layout.columns.filter {
            applied[$0.place] == nil && !places.values.contains($0.place)
                && (Column.to.isNamed(by: $0.heading) || HarmlessHeadings.isPayee($0.heading))
        }
        return columns.flatMap { column in
            layout.rows.compactMap { row -> PaymentList.OtherRecipient? in
                let text = row[column.place].withoutTextFormula
                let isOtherKind = text.isPayableAddress != cell(.to, in: row.cells).isPayableAddress
                guard isOtherKind, (1...Self.mostNameBytes).contains(text.utf8.count) else { return nil }
                return PaymentList.OtherRecipient(row: row.number, heading: column.heading, text: text)
            }
        }
    }

    /// Also those of ignored columns, because a hint offers to ignore the one that it doesn't propose.
    var rivalIDs: [PaymentList.RivalID] {
        let columns = layout.columns.filter {
            $0.place != places[.id] && !termPlaces.contains($0.place)
                && (Column.id.isNamed(by: $0.heading) || Column.rankAsID($0) != nil)
        }
        return columns.flatMap { column -> [PaymentList.RivalID] in
            let namesDebts = Column.rankAsID(column).map { $0 <= Column.rankOfDebts } ?? false
            return layout.rows.compactMap { row -> PaymentList.RivalID? in
                let text = row[column.place]
                guard (1...Self.mostNameBytes).contains(text.utf8.count) else { return nil }
                return PaymentList.RivalID(
                    row: row.number, heading: column.heading, id: PaymentID(text).text,
                    namesDebt: namesDebts && text.contains(where: \.isDigit))
            }
        }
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

    /// With its symbol, which can stand in a column of its own, in the heading, or in an option.
    func amount(in cells: [String]) -> String {
        let (amount, currency) = (FormattedAmount(cell(.amount, in: cells)).text, cell(.currency, in: cells))
        let hasSymbol = amount.contains(where: \.isWhitespace) && amount.contains(where: \.isLetter)
        guard !hasSymbol, let symbol = currency.isEmpty ? asset : currency else { return amount }
        return "\(amount) \(symbol)"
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
            throw fault("The amount \(amount(in: row.cells).shown) \(error.words).")
        }
        var symbol = typed.symbol
        if !currency.isEmpty, symbol.lowercased() != currency.lowercased() {
            guard AmountUnit(fiat: symbol)?.counts(currency) == true else {
                throw fault("The amount \(typed.text.shown) doesn't match the currency \(currency.shown).")
            }
            symbol = currency
        }
        // Databases often write `usdc`, and the rules compare symbols exactly.
        if symbol == currency.lowercased(), AmountUnit.symbols.contains(symbol.uppercased()) {
            symbol = symbol.uppercased()
        }
        if let asset, asset.lowercased() == symbol.lowercased() || AmountUnit(fiat: symbol)?.counts(asset) == true {
            symbol = asset
        }
        let amount = "\(typed.text.prefix { $0 != " " }) \(symbol)"
        if let unit, !unit.counts(symbol) {
            throw fault(
                "The amount is under the heading \(cell(.amount, in: headings).shown), but this row would pay "
                    + "\(amount.shown). Amounts aren't converted. Write each one in its own asset, under the "
                    + "heading \"amount\".")
        }
        if let asset, asset != symbol {
            throw fault("This row would pay \(amount.shown), but the list's asset is \(asset.shown).")
        }
        if let sign = formatted.sign, AmountUnit(heading: sign)?.counts(symbol) != true {
            throw fault(
                "The amount \(written.shown) has the sign \(sign.shown), but this row would pay \(amount.shown). "
                    + "Amounts aren't converted.")
        }
        return amount
    }
}
