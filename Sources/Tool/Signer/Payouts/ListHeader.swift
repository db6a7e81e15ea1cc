// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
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

    /// A title, or Excel's `sep=;`, may stand above the header.
    private static let mostRowsAbove = 20
    /// Columns that would decide a payment, but that the signer can't obey.
    private static let unsupported: Set<String> = [
        "nonce", "gas", "gaslimit", "gasprice", "maxfee", "data", "calldata", "decimals", "unit", "tag",
        "destinationtag",
        "tokenid", "executeat", "scheduledat", "schedule", "skip", "paid",
    ]
    /// In the column `token_type` of Safe's CSV Airdrop, which also lists NFTs.
    private static let payableTypes = ["", "erc20", "native"]

    let separator: Character
    private let headings: [String]
    private let places: [Column: Int]

    /// The header, the table after it, and the rows above it. The separator is the one with which a header is found.
    static func find(in text: [UInt8]) throws(CommandFailure) -> (ListHeader, SavedTable, above: [SavedTable.Row]) {
        guard !text.starts(with: [0x50, 0x4B, 3, 4]), !text.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) else {
            throw .failed("The list is a spreadsheet file, not a CSV file.", hint: "Save it as \"CSV UTF-8\".")
        }
        var nearest: ListHeader?
        for separator in ",;\t|".utf8 {
            var (table, above) = (SavedTable(text, separator: separator), [SavedTable.Row]())
            while above.count <= mostRowsAbove, let row = table.next() {
                let header = ListHeader(row.cells, separator: separator)
                if header.missing.isEmpty {
                    try header.requireUsable(row)
                    return (header, table, above)
                }
                if header.missing.count < nearest?.missing.count ?? Column.required.count { nearest = header }
                above.append(row)
            }
        }
        throw nearest?.failureForMissingColumns
            ?? .failed(
                "The list has no header row with the columns id, to and amount.",
                hint: "Add id,to,amount,note as the first row. Separate cells with commas, semicolons or tabs.")
    }

    private init(_ cells: [String], separator: UInt8) {
        let plain = cells.map(Self.plain)
        var places: [Column: Int] = [:]
        for column in Column.allCases {
            places[column] = column.headings.lazy.compactMap { plain.firstIndex(of: $0) }.first
        }
        // In Safe's CSV Airdrop, `id` is that of an NFT.
        if plain.contains("tokentype"), let place = places[.id], plain[place] == "id" {
            places[.id] = Column.id.headings.dropFirst().lazy.compactMap { plain.firstIndex(of: $0) }.first
        }
        self.places = places
        self.separator = Character(Unicode.Scalar(separator))
        headings = cells
    }

    private static func plain(_ heading: String) -> String {
        heading.lowercased().filter { $0.isLetter || $0.isNumber }
    }

    private var missing: [Column] { Column.required.filter { places[$0] == nil } }

    private var failureForMissingColumns: CommandFailure {
        let found = headings.filter { !$0.isEmpty }.prefix(20).map(\.shown).joined(separator: ", ")
        let names = missing.map(\.rawValue).joined(separator: " and ")
        let hint =
            missing.contains(.id)
            ? "Add a payment_id column with an ID such as INV-0007 in each row. The ID prevents a row from being "
                + "paid twice."
            : "Add the missing column, or rename the column that contains those values."
        let hasTokenID = missing.contains(.id) && headings.contains { Self.plain($0) == "id" }
        let aside = hasTokenID ? #" In a list with a token_type column, "id" means an NFT's token ID."# : ""
        return .failed("The list has no column for \(names). Its headings are \(found).\(aside)", hint: hint)
    }

    private func requireUsable(_ row: SavedTable.Row) throws(CommandFailure) {
        if let flaw = row.flaw { throw .failed("The header in row \(row.number) cannot be read. \(flaw)") }
        let plain = headings.map(Self.plain)
        for (column, place) in places {
            guard plain.count(where: { $0 == plain[place] }) == 1 else {
                throw .failed(
                    "The header in row \(row.number) has a duplicate column. Remove or rename one of the two.")
            }
            // Beside our own heading, `address` or `reference` is only further information, as in released lists.
            let rivals = plain.indices.filter { $0 != place && column.headings.contains(plain[$0]) }
            let isOwn = plain[place] == column.rawValue && Column.required.contains(column)
            guard let rival = rivals.first, !isOwn, column != .note else { continue }
            throw .failed(
                "Both \(headings[place].shown) and \(headings[rival].shown) could be the \(column.rawValue) column.",
                hint: "Remove or rename one of them.")
        }
    }

    // MARK: Rows

    var others: [String] {
        headings.indices.filter {
            !places.values.contains($0) && !["", "tokentype"].contains(Self.plain(headings[$0]))
        }.map { headings[$0] }
    }

    /// Empty if the row ends before it.
    func cell(_ column: Column, in cells: [String]) -> String {
        guard let place = places[column], place < cells.count else { return "" }
        return cells[place]
    }

    /// With its symbol, which can stand in a column of its own.
    func amount(in cells: [String]) -> String {
        let (amount, currency) = (cell(.amount, in: cells), cell(.currency, in: cells))
        let hasSymbol = amount.split(whereSeparator: \.isWhitespace).dropFirst().contains {
            $0.contains(where: \.isLetter)
        }
        return hasSymbol || currency.isEmpty ? amount : "\(amount) \(currency)"
    }

    /// Whether cells that are not read as a payment have the form of one, so that it would be left out unnoticed.
    func holdsPayment(_ cells: [String]) -> Bool {
        let amount = cell(.amount, in: cells).drop { $0 == "\"" }
        return !cell(.id, in: cells).isEmpty && !cell(.to, in: cells).isEmpty && amount.first?.isNumber == true
    }

    func read(_ row: SavedTable.Row, pointIsDecimal: Bool) throws(PaymentList.Fault) -> PaymentList.Row {
        func fault(_ sentence: String) -> PaymentList.Fault { PaymentList.Fault(row: row.number, sentence) }
        func optional(_ column: Column) -> String? {
            cell(column, in: row.cells).isEmpty ? nil : cell(column, in: row.cells)
        }
        if let flaw = row.flaw ?? flaw(inLayoutOf: row) ?? flaw(inOtherColumnsOf: row) { throw fault(flaw) }
        for column in Column.required where optional(column) == nil {
            throw fault("The \(column.rawValue) column is empty.")
        }
        let identifier = cell(.id, in: row.cells)
        if let flaw = PaymentList.flaw(ofID: identifier) { throw fault(flaw) }
        let amount: TypedAmount
        do {
            amount = try TypedAmount(self.amount(in: row.cells), pointIsDecimal: pointIsDecimal)
        } catch {
            let advice =
                error == .malformed && places[.token] != nil && optional(.currency) == nil
                ? " Add a currency column." : ""
            throw fault("The amount \(self.amount(in: row.cells).shown) \(error.words).\(advice)")
        }
        if let currency = optional(.currency),
            amount.text.split(separator: " ").last?.lowercased() != currency.lowercased()
        {
            throw fault("The amount \(amount.text.shown) doesn't match the currency \(currency.shown).")
        }
        let note = cell(.note, in: row.cells).split { $0.isNewline || $0 == "\t" }.joined(separator: " ")
        var read = PaymentList.Row(
            number: row.number, id: PaymentID(identifier).text, to: cell(.to, in: row.cells), amount: amount.text,
            note: note.isEmpty ? nil : note)
        read.network = optional(.network)
        read.sender = optional(.from)
        // An empty cell in that column stands for the coin.
        read.token = places[.token] == nil ? nil : cell(.token, in: row.cells)
        return read
    }

    private func flaw(inOtherColumnsOf row: SavedTable.Row) -> String? {
        for (heading, cell) in zip(headings, row.cells) where !cell.isEmpty {
            let plain = Self.plain(heading)
            if plain == "tokentype", !Self.payableTypes.contains(cell.lowercased()) {
                return "The signer can pay coins and ERC-20 tokens, but not \(cell.shown)."
            }
            if Self.unsupported.contains(plain) {
                return
                    """
                    The signer doesn't support the \(heading.shown) column. Remove it, or rename it if it doesn't \
                    affect the payment.
                    """
            }
        }
        return nil
    }

    private func flaw(inLayoutOf row: SavedTable.Row) -> String? {
        let width = headings.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
        guard row.cells.dropFirst(width).allSatisfy(\.isEmpty) else {
            return """
                This row has more cells than the header. If a cell contains \(String(separator).quoted), put it in \
                quotation marks.
                """
        }
        let hidesRow = row.innerLines.contains { line in
            holdsPayment(line.split(separator: separator, omittingEmptySubsequences: false).map(String.init))
        }
        return hidesRow ? "A quotation mark merges this row with the rows below it. Remove the quotation mark." : nil
    }
}
