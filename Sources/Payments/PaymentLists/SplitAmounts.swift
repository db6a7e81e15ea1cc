// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Tables

/// Finds amounts such as `1,250.50` that lack their quotation marks in a list with commas. If the row omits its last
/// cell, it has as many cells as the header, and would pay 1.
struct SplitAmounts {
    /// What the column after the amounts is for.
    enum Neighbor {
        case note
        /// The signer checks its values, as with a chain ID.
        case checked
        case other
    }

    /// The column of the amounts.
    let place: Int
    let neighbor: Neighbor
    /// The number of cells in the header.
    let width: Int

    /// The numbers of the rows whose amount may continue in the next cell.
    func rowNumbers(in rows: [SavedTable.Row]) -> Set<Int> {
        let filled = rows.filter { !$0[place + 1].isEmpty }
        let suspects = filled.filter(canBeJoined)
        // A column of numbers, such as cost centers, isn't suspicious in a list that omits no cells.
        let isNumeric = rows.allSatisfy { $0.cells.count >= width } && filled.allSatisfy { isNumber($0[place + 1]) }
        let hasOwnNumbers = isNumeric && suspects.count < filled.count
        let split = suspects.filter { row in
            guard row.cells.count <= width else { return true }
            let hasFraction = row[place + 1].contains(".")
            return switch neighbor {
            case .checked: false
            case .note: hasFraction || !hasOwnNumbers
            case .other: hasFraction ? !hasOwnNumbers : !isNumeric
            }
        }
        return Set((split + filled.filter(isSplitAfterSign)).map(\.number))
    }

    /// A currency format has thousands separators, whatever follows them.
    private func isSplitAfterSign(_ row: SavedTable.Row) -> Bool {
        let start = FormattedAmount(row[place])
        return start.sign != nil && start.text.count <= 3 && start.text.allSatisfy(\.isDigit)
            && row[place + 1].prefix(while: \.isDigit).count == 3
            && row.quotedPlaces.isDisjoint(with: [place, place + 1])
    }

    private func isNumber(_ cell: String) -> Bool { cell.allSatisfy { $0.isNumber || ".,-".contains($0) } }

    private func canBeJoined(_ row: SavedTable.Row) -> Bool {
        guard row.quotedPlaces.isDisjoint(with: [place, place + 1]) else { return false }
        let rest = FormattedAmount(row[place + 1]).text.split(separator: " ")
        guard let start = FormattedAmount(row[place]).text.split(separator: " ").last, let end = rest.first,
            rest.dropFirst().allSatisfy({ AmountUnit.symbols.contains(String($0)) || row.cells.contains(String($0)) })
        else { return false }
        // A longer number is more likely a year or an order than the digits after a decimal comma.
        guard end.prefix(while: \.isNumber).count <= 3 || row.cells.count > width else { return false }
        do {
            _ = try TypedAmount("\(start),\(end) X")
            return true
        } catch {
            return if case .ambiguous = error { true } else { false }
        }
    }
}
