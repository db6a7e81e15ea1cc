// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Translates the journal's statements and values for PostgreSQL.
enum PostgresDialect {
    /// The numbers of PostgreSQL's built-in types.
    private enum TypeID: UInt32 {
        case boolean = 16
        case bytea = 17
        case bigint = 20
        case integer = 23
    }

    /// PostgreSQL's text can't hold a null byte, and a node's message can. So 0 and 1 are stored as 1, then a digit.
    private static let escape: UInt8 = 1
    private static let zero = UInt8(ascii: "0")

    /// Numbers the parameters as SQLite does, and drops the names of indexes.
    static func translated(_ sql: String) -> String {
        let stretches = sql.split(separator: " INDEXED BY ")
        let plain = stretches.prefix(1).joined() + stretches.dropFirst().map { $0.drop { !$0.isWhitespace } }.joined()
        let pieces = plain.split(separator: "?", omittingEmptySubsequences: false)
        var (result, highest) = (pieces.prefix(1).joined(), 0)
        for piece in pieces.dropFirst() {
            let digits = piece.prefix(while: \.isNumber)
            let number = Int(digits) ?? highest + 1
            highest = max(highest, number)
            result += "$\(number)\(piece.dropFirst(digits.count))"
        }
        return result
    }

    /// A number goes as text, so that the server can read it as a `bigint` or a `boolean`.
    static func parameter(_ column: Column) -> (bytes: [UInt8]?, isBinary: Bool) {
        switch column {
        case .null: (nil, true)
        case .integer(let number): (Array("\(number)".utf8) + [0], false)
        case .text(let text): (text.utf8.flatMap { $0 <= escape ? [escape, zero + $0] : [$0] }, true)
        case .blob(let bytes): (bytes, true)
        }
    }

    /// Reads a result in the binary format.
    static func column(_ bytes: [UInt8], ofType type: UInt32) -> Column {
        switch TypeID(rawValue: type) {
        case .boolean, .integer, .bigint: return .integer(bytes.reduce(0) { $0 &<< 8 | Int64($1) })
        case .bytea: return .blob(bytes)
        case nil:
            var (text, isEscaped) = ([UInt8](), false)
            for byte in bytes {
                if isEscaped || byte != escape { text.append(isEscaped ? byte &- zero : byte) }
                isEscaped = !isEscaped && byte == escape
            }
            return .text(String(decoding: text, as: UTF8.self))
        }
    }
}

/// A statement as libpq takes it. Two are equal only if their parameters have the same bytes.
struct PostgresCall: Hashable {
    let sql: String
    let fault: JournalFault
    private(set) var bytes: [UInt8] = []
    private(set) var lengths: [CInt] = []
    private(set) var formats: [CInt] = []

    /// At least that of its messages, once it is prepared.
    var size: Int { bytes.count + 6 * lengths.count + 80 }

    /// The commit is sent before any result arrives, so the server checks an expectation, by dividing by zero.
    init(_ statement: Statement) {
        sql =
            switch statement.expectation {
            case nil: statement.sql
            case .rows: "WITH returned AS (\(statement.sql)) SELECT 1 / (count(*) > 0)::int FROM returned"
            case .noRows: "WITH returned AS (\(statement.sql)) SELECT 1 / (count(*) = 0)::int FROM returned"
            }
        fault = statement.fault
        for value in statement.values {
            let parameter = PostgresDialect.parameter(value)
            bytes += parameter.bytes ?? []
            lengths.append(parameter.bytes.map { CInt($0.count) } ?? -1)
            formats.append(parameter.isBinary ? 1 : 0)
        }
    }
}
