// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Tables

/// A ``RowDetails/stored`` row, as the journal returns it.
struct RememberedRow: Sendable {
    static let firstLine = "row 1"

    /// By the keys of the columns: what follows the key in its line.
    private let values: [String: String]

    /// nil unless `send` has written it.
    init?(_ stored: String?) {
        let lines = stored?.utf8.split(separator: UInt8(ascii: "\n")) ?? []
        guard let first = lines.first, first.elementsEqual(Self.firstLine.utf8) else { return nil }
        var values: [String: String] = [:]
        for line in lines.dropFirst() {
            let key = line.prefix { $0 != UInt8(ascii: "=") && $0 != UInt8(ascii: "#") }
            values[String(decoding: key, as: UTF8.self)] = String(decoding: line.dropFirst(key.count), as: UTF8.self)
        }
        self.values = values
    }

    /// Unknown if this row has nothing in the cell's column.
    func match(of cell: DetailColumn.Cell) -> CellMatch {
        values[cell.column.key].map { cell.compared(with: $0) } ?? .unknown
    }

    /// nil if the journal has only a digest.
    func text(under key: String) -> String? { values[key].flatMap { DetailColumn.Cell.text(in: $0) } }
}
