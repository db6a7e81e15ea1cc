// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session
import Tables

/// A column in a file of deposits that may have their addresses. Any seed data names a wallet, so only its address can
/// show that it names the wrong one.
struct AddressColumn: Sendable {
    private struct Cell {
        let row: Int
        /// The seed data of its row.
        let data: String
        let text: String

        func isAmong(_ addresses: [String]) -> Bool {
            let address = String(text.split(separator: ":").last ?? "")
            return addresses.contains {
                $0 == address || address.isShapedLikeEVMAddress && $0.lowercased() == address.lowercased()
            }
        }
    }

    private static let depositHeadings = [
        "depositaddress", "depositwallet", "depositwalletaddress", "einzahlungsadresse", "adressededépôt",
        "direccióndedepósito",
    ]

    let place: Int
    let heading: String
    private var addresses: [Cell] = []
    /// The first cell that is neither empty nor an address.
    private var other: Cell?
    private(set) var firstEmptyRow: Int?
    /// Whether it may have other addresses, such as the customers' own.
    var isHarmless = false

    init(place: Int, heading: String) {
        self.place = place
        self.heading = heading
    }

    mutating func record(_ row: SavedTable.Row, data: String) {
        let cell = Cell(row: row.number, data: data, text: row[place].withoutTextFormula)
        if cell.text.isEmpty, firstEmptyRow == nil { firstEmptyRow = row.number }
        if cell.text.isPayableAddress {
            addresses.append(cell)
        } else if other == nil, !cell.text.isEmpty {
            other = cell
        }
    }

    private var isHeadedAsDeposits: Bool { Self.depositHeadings.contains(heading.lettersAndDigits) }

    /// False if there is nothing to compare.
    var isCandidate: Bool { !addresses.isEmpty || isHeadedAsDeposits && other != nil }

    /// - Parameter derived: the addresses of the wallet with this seed data.
    /// - Returns: false if the column has other addresses, which are harmless.
    /// - Throws: if it has the deposits' addresses, but not in every row, or if its meaning is unknown.
    func confirms(_ derived: (String) -> [String]) throws(CommandFailure) -> Bool {
        let ignore = ColumnChoices.option(.ignored, for: heading)
        let wrong = addresses.filter { !$0.isAmong(derived($0.data)) }
        guard isHeadedAsDeposits || wrong.count < addresses.count else {
            if isHarmless { return false }
            throw .failed(
                "No address in the column \(heading.shown) is the deposit address of its row.",
                hint: "Check the seed data and its type. If these are other addresses, add \(ignore)")
        }
        guard let first = wrong.first ?? other else { return true }
        let more = wrong.count > 1 ? " \(wrong.count - 1) more rows don't match either." : ""
        throw .failed(
            "Row \(first.row): The seed data \(first.data.shown) has the address "
                + "\(derived(first.data).joined(separator: " or ")), but the column \(heading.shown) has "
                + "\(first.text.shown).\(more)",
            hint: "A spreadsheet may have changed the seed data, such as 0042 to 42. Export it again as text, and "
                + "check its type. If the column has other addresses, add \(ignore)")
    }
}
