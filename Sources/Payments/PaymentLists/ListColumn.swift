// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Tables

/// What a column of a payment list can be for, and which columns a hint proposes for it.
enum ListColumn: String, ColumnRole {
    case id, to, amount, note, currency
    case network = "chain"
    case from
    case token = "token_address"

    static let required = [Self.id, .to, .amount]
    /// The ``rankAsID(_:)`` of invoices and bills. Later ranks may count lines or people.
    static let rankOfDebts = 2

    private static let debts: Set<String> = ["invoice", "bill", "beleg", "rechnungsnummer", "pièce", "factura"]
    private static let serials: Set<String> = ["id", "uuid", "number", "num", "no", "nr", "ref", "reference"]
    private static let notIDs: Set<String> = [
        "date", "amount", "total", "status", "type", "currency", "asset", "chain", "account", "tax", "phone", "due",
    ]
    private static let owed: Set<String> = ["due", "open", "outstanding", "remaining", "balance", "offen", "reste"]
    private static let sums: Set<String> = ["amount", "total", "sum", "gross", "net", "betrag", "montant", "importe"]
    private static let notAmounts: Set<String> = [
        "date", "days", "past", "hours", "paid", "tax", "vat", "fee", "fees", "discount", "deduction", "deductions",
        "unit",
    ]
    private static let comments = ["memo", "remarks", "verwendungszweck", "libellé", "concepto"]

    var headings: [String] {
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

    var remark: String {
        switch self {
        case .id:
            " It must name the debt, not a line or a person. If you have paid any of these rows, choose the column "
                + "that was used then, or they are paid again."
        case .note: " Approvers see a note, but payments can't carry a memo."
        case .to, .amount, .currency, .network, .from, .token: ""
        }
    }

    func isNamed(by heading: String) -> Bool {
        guard self == .amount else { return headings.contains(heading.lettersAndDigits) }
        let words = heading.lowercaseWords.filter { $0 != "in" && !AmountUnit.symbols.contains($0.uppercased()) }
        return headings.contains(words.joined())
    }

    /// Names beside one column of addresses are no rivals, because each name is compared with its address.
    func rivals(among columns: [ColumnSample]) -> [ColumnSample] {
        guard self == .to, columns.count == 2 else { return columns }
        let addresses = columns.filter { $0.hasOnly(\.isPayableAddress) }
        guard addresses.count == 1 else { return columns }
        return columns[0].heading.lettersAndDigits == "to" ? [columns[0]] : addresses
    }

    func rank(of column: ColumnSample) -> Int? {
        let words = Set(column.heading.lowercaseWords)
        let isOfFees = !words.isDisjoint(with: ["fee", "gas"])
        switch self {
        case .id: return column.isUnique ? Self.rankAsID(column) : nil
        case .to where column.hasOnly(\.isPayableAddress):
            return words.isDisjoint(with: ["from", "sender", "source", "refund", "token", "contract"]) ? 0 : nil
        case .to: return words == ["to"] || HarmlessHeadings.isPayee(column.heading) ? 1 : nil
        case .amount: return rankAsAmount(column)
        case .note:
            return Self.comments.contains(column.heading.lettersAndDigits) && !column.hasOnly(\.isQuantity) ? 0 : nil
        case .currency: return !isOfFees && column.hasOnly { AmountUnit.symbols.contains($0.uppercased()) } ? 0 : nil
        case .network: return column.hasOnly { !$0.isQuantity && ChainName($0) != nil } ? 0 : nil
        case .from, .token: return nil
        }
    }

    /// By its heading, whether or not its values repeat.
    static func rankAsID(_ column: ColumnSample) -> Int? {
        let (words, plain) = (Set(column.heading.lowercaseWords), column.heading.lettersAndDigits)
        guard words.isDisjoint(with: notIDs) else { return nil }
        if plain == "paymentid" { return 0 }
        // Plain numbers may only count the lines.
        if plain == "id" { return column.hasOnly(\.isQuantity) ? 3 : 1 }
        if !words.isDisjoint(with: debts) { return rankOfDebts }
        if HarmlessHeadings.isPersonsNumber(column.heading) { return 6 }
        if words.isDisjoint(with: serials) { return nil }
        return words.isDisjoint(with: ["ref", "reference"]) ? 4 : 5
    }

    private func rankAsAmount(_ column: ColumnSample) -> Int? {
        let words = Set(column.heading.lowercaseWords)
        let hasNumbers = column.values.contains { ListHeader.number(in: $0) != nil }
        guard words.isDisjoint(with: Self.notAmounts), hasNumbers else { return nil }
        // A balance alone may be a customer's whole account.
        if Self.isOwed(column.heading) { return words == ["balance"] ? 4 : 0 }
        if isNamed(by: column.heading) { return 2 }
        if words.isDisjoint(with: Self.sums) { return nil }
        return words.contains("net") ? 1 : 3
    }

    /// Whether it is a heading such as `Open Balance` or `Amount Due`.
    static func isOwed(_ heading: String) -> Bool {
        let words = heading.lowercaseWords
        return !owed.isDisjoint(with: words) && notAmounts.isDisjoint(with: words)
    }
}
