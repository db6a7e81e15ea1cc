// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A value as a database stores it.
package enum Column: Equatable, Sendable {
    case null
    case integer(Int64)
    case text(String)
    case blob([UInt8])

    /// Of a text or a blob. SQLite has JSON in both forms, and PostgreSQL only as bytes.
    package var bytes: [UInt8]? {
        switch self {
        case .null, .integer: nil
        case .text(let text): Array(text.utf8)
        case .blob(let bytes): bytes
        }
    }
}

/// One result of a statement.
package struct Row: Sendable {
    /// The places of the columns, which all rows of a statement share.
    let places: [String: Int]
    let columns: [Column]

    func column(_ name: String) -> Column? { places[name].map { columns[$0] } }

    /// For a column that a later version has added. A reader doesn't migrate a journal in PostgreSQL.
    func added<Value: ColumnValue>(_ name: String) throws(JournalFault) -> Value? {
        guard let column = column(name), column != .null else { return nil }
        let value: Value = try self[name]
        return value
    }

    /// A column that is missing or has another type is damage, never a default.
    package subscript<Value: ColumnValue>(name: String) -> Value {
        get throws(JournalFault) {
            guard let column = column(name), let value = Value(column: column) else {
                throw .damaged("the column \(name) has an invalid value")
            }
            return value
        }
    }
}

/// What a column can hold.
package protocol ColumnValue {
    /// nil if the column has another type, or an invalid value.
    init?(column: Column)
    var column: Column { get }
}

extension Int64: ColumnValue {
    /// Every number in the journal is a count or a time. With this limit, no sum of two overflows.
    private static let mostInJournal: Int64 = (1 << 62) - 1

    package init?(column: Column) {
        guard case .integer(let number) = column, (0...Self.mostInJournal).contains(number) else { return nil }
        self = number
    }

    package var column: Column { .integer(self) }
}

extension Bool: ColumnValue {
    package init?(column: Column) {
        guard column == .integer(0) || column == .integer(1) else { return nil }
        self = column == .integer(1)
    }

    package var column: Column { .integer(self ? 1 : 0) }
}

extension String: ColumnValue {
    package init?(column: Column) {
        guard case .text(let text) = column else { return nil }
        self = text
    }

    package var column: Column { .text(self) }
}

extension [UInt8]: ColumnValue {
    package init?(column: Column) {
        guard case .blob(let bytes) = column else { return nil }
        self = bytes
    }

    package var column: Column { .blob(self) }
}

extension Optional: ColumnValue where Wrapped: ColumnValue {
    package init?(column: Column) {
        if column == .null {
            self = .none
        } else if let value = Wrapped(column: column) {
            self = .some(value)
        } else {
            return nil
        }
    }

    package var column: Column { self?.column ?? .null }
}

extension Moment: ColumnValue {
    init?(column: Column) {
        guard let milliseconds = Int64(column: column) else { return nil }
        self.init(milliseconds: milliseconds)
    }

    var column: Column { .integer(milliseconds) }
}

extension ColumnValue where Self: RawRepresentable<String> {
    package init?(column: Column) {
        guard let text = String(column: column) else { return nil }
        self.init(rawValue: text)
    }

    package var column: Column { .text(rawValue) }
}

extension Array {
    /// Splits it into parts of at most `size` elements.
    package func pages(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
