// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// Condenses the rows of one chain for people. The CSV file has all of them.
struct PageRows {
    /// The transfers of one asset to or from a group of wallets.
    struct Group: Hashable {
        let from: String
        let to: String
        let asset: String
    }

    /// What a ``Group`` adds up to.
    struct Sum {
        var count = 0
        var amount = Amount.zero
        var fees = Amount.zero
    }

    /// Signatures with the same wallet and payment ID are attempts at one payment. So are those with the same nonce,
    /// if they have no ID.
    private enum Payment: Hashable {
        case identified(payer: String, id: String)
        case anonymous(payer: String, nonce: Int64, flows: [Flow])
    }

    let books: ChainBooks
    private let period: Range<Int64>
    private let groupedRoles: [WalletRole]
    /// The entry that stands for each payment: a mined one, or else the last.
    private var shown: [Payment: (entry: String?, isMined: Bool)] = [:]
    /// What each cancelled payment was meant to move.
    private var intended: [Payment: Flow] = [:]
    private(set) var sums: [Group: Sum] = [:]

    init(_ books: ChainBooks, period: Range<Int64>) {
        self.books = books
        self.period = period
        groupedRoles = books.groupedRoles
        books.forEachRow(signedIn: period) { add($0) }
    }

    private mutating func add(_ row: StatementRow) {
        if let group = group(of: row) {
            guard row.block != nil else { return }
            var sum = sums[group] ?? Sum()
            sum.fees = sum.fees + (row.fee ?? .zero)
            if row.outcome == .paid {
                sum.count += 1
                sum.amount = sum.amount + row.flow.amount
            }
            sums[group] = sum
        } else if let payment = Self.payment(of: row) {
            if shown[payment]?.isMined != true { shown[payment] = (row.entry, row.block != nil) }
            if row.block == nil, row.flow.amount != .zero { intended[payment] = row.flow }
        }
    }

    /// The rows that aren't in a sum. A mined transaction is never left out, even if its payment ID was used twice.
    func forEachSingle(_ take: (StatementRow) throws -> Void) rethrows {
        try books.forEachRow(signedIn: period) { row in
            guard group(of: row) == nil else { return }
            guard let payment = Self.payment(of: row) else { return try take(row) }
            guard row.block != nil || shown[payment]?.entry == row.entry else { return }
            var row = row
            if row.outcome == .cancelled, row.block != nil, let flow = intended[payment] { row.flow = flow }
            try take(row)
        }
    }

    private static func payment(of row: StatementRow) -> Payment? {
        guard let logged = row.logged else { return nil }
        if let id = logged.paymentID { return .identified(payer: logged.payer, id: id) }
        return logged.nonce.map { .anonymous(payer: logged.payer, nonce: $0, flows: logged.flows) }
    }

    /// nil for money that leaves the quorum's wallets, and for anything unlogged.
    private func group(of row: StatementRow) -> Group? {
        guard row.kind == .ownTransfer || row.kind == .incoming else { return nil }
        let (from, to) = (groupName(of: row.flow.from), groupName(of: row.flow.to))
        guard from != nil || to != nil else { return nil }
        return Group(from: from ?? name(of: row.flow.from), to: to ?? name(of: row.flow.to), asset: row.flow.asset)
    }

    private func groupName(of address: String?) -> String? {
        guard let address, books.isOwn(address), groupedRoles.contains(books.role(of: address)) else { return nil }
        return books.role(of: address) == .deposit ? "Deposit wallets" : "Unnamed addresses"
    }

    private func name(of address: String?) -> String {
        guard let address, books.isOwn(address) else { return "Other people" }
        return books.label(of: address) ?? address
    }
}
