// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The beginning of an HTTP/1 response (RFC 9112, 4), received piece by piece.
struct ResponseHead {
    /// The maximum number of bytes to read from a response.
    static let limit = 8192

    /// The result of the bytes so far.
    enum Reading: Equatable {
        case incomplete
        /// A final status: 101, or 200 and above; never an interim one such as 100 or 103.
        case status(Int)
        case notHTTP
    }

    private(set) var bytes: [UInt8] = []

    /// Adds received bytes.
    mutating func append(_ more: [UInt8]) {
        bytes += more.prefix(Self.limit - bytes.count)
    }

    /// The number of further bytes that fit.
    var room: Int { Self.limit - bytes.count }

    /// Reads the first final status. A head above the limit is not HTTP.
    var reading: Reading {
        var rest = bytes[...]
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            guard let status = Self.status(in: rest[..<end]) else { return .notHTTP }
            // 101 is final: no further HTTP follows.
            guard status < 200, status != 101 else { return .status(status) }
            guard let next = Self.afterFields(rest[rest.index(after: end)...]) else {
                return room == 0 ? .notHTTP : .incomplete
            }
            rest = next
        }
        return room == 0 || !Self.mayBegin(rest) ? .notHTTP : .incomplete
    }

    /// Reads `HTTP/1.1 200 OK` without its line feed; the carriage return and the reason phrase may be missing.
    private static func status(in line: ArraySlice<UInt8>) -> Int? {
        let line = line.last == UInt8(ascii: "\r") ? line.dropLast() : line
        var cursor = ByteCursor(line)
        guard let version = cursor.take(8), version.dropLast().elementsEqual("HTTP/1.".utf8),
            let minor = version.last, isDigit(minor), cursor.take(1)?.first == UInt8(ascii: " "),
            let digits = cursor.take(3), digits.allSatisfy(isDigit),
            cursor.rest.isEmpty || cursor.rest.first == UInt8(ascii: " ")
        else { return nil }
        let status = digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
        return status >= 100 ? status : nil
    }

    /// The bytes after the empty line; nil if it has not arrived yet.
    private static func afterFields(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var rest = bytes
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            let line = rest[..<end]
            rest = rest[rest.index(after: end)...]
            if line.isEmpty || line.elementsEqual("\r".utf8) { return rest }
        }
        return nil
    }

    /// Whether a response can begin like this, so that other protocols are recognised at once, not at the deadline.
    private static func mayBegin(_ bytes: ArraySlice<UInt8>) -> Bool {
        zip(bytes, "HTTP/1.".utf8).allSatisfy { $0 == $1 }
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
    }
}
