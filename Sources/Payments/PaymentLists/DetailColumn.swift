// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SignerAPI
import Tables
import TextFormats

/// What a column of a list says about the debt that a row pays, beside its recipient and its amount.
struct DetailColumn: Sendable {
    /// Any column can show that two rows differ. Only some can show that they are the same debt: an employee's name
    /// and first day are the same every month.
    enum Kind {
        case date, dueDate, invoice, other
    }

    /// One cell that isn't empty.
    struct Cell {
        let column: DetailColumn
        let text: String
        /// Without what changes when a file is saved again, or a row is marked as paid.
        let plain: String
    }

    private static let dateWords = words(
        "date day period month week created requested time timestamp datum rechnungsdatum belegdatum monat zeitraum "
            + "fecha periodo mes période mois")
    private static let dueWords = words("due fällig fälligkeit fälligkeitsdatum échéance vencimiento")
    private static let invoiceWords = words(
        "invoice bill slip payslip rechnung rechnungsnummer rechnungsnr belegnummer facture factura")
    /// They can stand beside those without changing what the column is about.
    private static let neutralWords = words(
        "pay paid payment payout payroll salary issue request transaction posting at on of utc id no nr num number "
            + "am d de numéro número pago paiement")
    /// These columns change when a row is paid, or from one export to the next.
    private static let changingWords = words(
        "status state balance outstanding overdue aging updated modified exported saldo estado statut")
    private static let paidWords = words("paid done sent settled completed bezahlt erledigt payé payée pagado pagada")

    let place: Int
    let heading: String
    /// Finds it in another file, wherever it stands there.
    let key: String
    let kind: Kind
    /// Under a heading such as `Paid`, only a date is more than a mark.
    private let isForMarks: Bool

    /// Dates and invoices come first.
    static func all(in header: SavedTable.Row, except terms: Set<Int>) -> [DetailColumn] {
        var counts: [String: Int] = [:]
        var columns: [DetailColumn] = []
        for (place, heading) in ColumnChoices.names(in: header).enumerated() where !terms.contains(place) {
            let (words, name) = (Set(heading.lowercaseWords), Self.name(of: heading))
            let isOpenAmount = words.contains("due") && !words.isDisjoint(with: ["amount", "past"])
            // The journal keeps dates as they are, and has no use for a birthday.
            guard words.isDisjoint(with: changingWords.union(["birth", "birthday", "dob"])), !isOpenAmount else {
                continue
            }
            let count = counts[name, default: 0] + 1
            counts[name] = count
            columns.append(
                DetailColumn(
                    place: place, heading: heading, key: count == 1 ? name : "\(name).\(count)",
                    kind: Self.kind(of: words),
                    isForMarks: !words.isDisjoint(with: paidWords)))
        }
        return columns.filter { $0.kind != .other } + columns.filter { $0.kind == .other }
    }

    /// The same for each spelling of a heading.
    static func name(of heading: String) -> String { String(heading.lettersAndDigits.prefix(32)) }

    private static func kind(of heading: Set<String>) -> Kind {
        var words = heading.subtracting(neutralWords)
        // Alone, `Start date` can be that of a contract.
        if words.contains("period") { words.subtract(["start", "end", "ending", "from", "to"]) }
        guard !words.isEmpty, words.isSubset(of: dateWords.union(dueWords).union(invoiceWords)) else { return .other }
        if !words.isDisjoint(with: dueWords) { return .dueDate }
        return words.isDisjoint(with: dateWords) ? .invoice : .date
    }

    private static func words(_ text: String) -> Set<String> { Set(text.split(separator: " ").map(String.init)) }

    /// nil if there is nothing to compare.
    func cell(in cells: [String]) -> Cell? {
        guard place < cells.count else { return nil }
        let text = cells[place].withoutTextFormula
        // A spreadsheet keeps 15 digits of a number, and may show fewer.
        let isCut = text.count > 15 && text.allSatisfy(\.isDigit) && text.dropFirst(15).allSatisfy { $0 == "0" }
        guard !isCut, !text.isInScientificNotation, !isForMarks || CellDate(text) != nil else { return nil }
        let plain = Self.plain(text)
        return plain.isEmpty ? nil : Cell(column: self, text: text, plain: plain)
    }

    static func plain(_ text: String) -> String {
        if let first = text.firstIndex(where: \.isDigit), !text.contains(where: \.isLetter),
            !text[first...].contains(where: { "-/:".contains($0) })
        {
            return number(in: text)
        }
        let runs = CellDate.runs(of: PaymentID(text).text.lowercased()[...])
        return runs.filter { run in run.contains { $0.isLetter || $0.isNumber } && !paidWords.contains(String(run)) }
            .map { $0.allSatisfy(\.isDigit) ? withoutLeadingZeros($0) : String($0) }.joined(separator: " ")
    }

    /// As a stored line has it after its key.
    static func digest(ofPlain plain: String) -> String {
        "#" + Hex.encode(Array(SHA256.digest(Array(plain.utf8)).prefix(4)))
    }

    /// `$1,200.50`, `1.200,5` and `01200.500` are all `1200.5`.
    private static func number(in text: String) -> String {
        let kept = text.filter { $0.isDigit || $0 == "." || $0 == "," }
        guard let mark = kept.lastIndex(where: { !$0.isDigit }) else { return withoutLeadingZeros(kept[...]) }
        var fraction = kept[mark...].dropFirst()
        let isGroup = kept.count(where: { $0 == kept[mark] }) > 1 || kept[mark] == "," && fraction.count == 3
        if isGroup { return withoutLeadingZeros(kept.filter(\.isDigit)[...]) }
        while fraction.last == "0" { fraction.removeLast() }
        let whole = withoutLeadingZeros(String(kept[..<mark]).filter(\.isDigit)[...])
        return fraction.isEmpty ? whole : "\(whole).\(fraction)"
    }

    private static func withoutLeadingZeros(_ digits: Substring) -> String {
        let rest = digits.drop { $0 == "0" }
        return rest.isEmpty ? "0" : String(rest)
    }
}

extension DetailColumn.Cell {
    /// Whether it can tell one debt from the next. `Monthly`, `25` and `n/a` can't.
    var identifiesDebt: Bool {
        switch column.kind {
        case .other: false
        case .invoice: plain.contains { $0.isDigit && $0 != "0" }
        case .date, .dueDate:
            CellDate(text) != nil || text.count(where: \.isDigit) > 4 || CellDate.month(named: plain[...]) != nil
        }
    }

    /// A line of what the journal stores. Names and other people's details get there only as digests.
    var stored: String {
        let isDate = CellDate.day(ofSerial: text) == nil && CellDate(text) != nil
        let isShort = text.utf8.count <= 64 && text.unicodeScalars.allSatisfy { $0.value >= 0x20 }
        return column.key + (isShort && (isDate || identifiesDebt) ? "=\(text)" : digest)
    }

    private var digest: String { DetailColumn.digest(ofPlain: plain) }

    /// - Parameter earlier: what follows the key in a stored line.
    func compared(with earlier: String) -> CellMatch {
        guard let written = Self.text(in: earlier) else { return earlier == digest ? .same : .different }
        if let date = CellDate(text), let old = CellDate(written) { return date.compared(with: old) }
        return DetailColumn.plain(written) == plain ? .same : .different
    }

    /// nil for a digest.
    static func text(in stored: String) -> String? {
        stored.utf8.first == UInt8(ascii: "=") ? String(decoding: stored.utf8.dropFirst(), as: UTF8.self) : nil
    }
}
