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

    func hasCell(under key: String) -> Bool { values[key] != nil }

    /// The sorted keys of its columns, by the ``digest(of:)`` of their cells.
    var keysByDigest: [String: [String]] {
        var keys: [String: [String]] = [:]
        for (key, value) in values.sorted(by: { $0.key < $1.key }) {
            let written = DetailColumn.Cell.text(in: value)
            keys[written.map { Self.digest(of: $0) } ?? value, default: []].append(key)
        }
        return keys
    }

    /// The same for each way in which a spreadsheet saves a cell.
    static func digest(of cell: String) -> String { DetailColumn.digest(ofPlain: DetailColumn.plain(cell)) }

    /// nil if the journal has only a digest.
    func text(under key: String) -> String? { values[key].flatMap { DetailColumn.Cell.text(in: $0) } }
}
