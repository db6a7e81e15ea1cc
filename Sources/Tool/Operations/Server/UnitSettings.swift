// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session

/// A file of `NAME=value` lines. A change keeps all other lines.
struct UnitSettings {
    private var lines = ["# Written by \"renclave server\". These settings override renclave.conf."]

    /// A missing file has no settings.
    init(_ path: String, in session: any ToolSession) throws(CommandFailure) {
        guard MemberFiles.exists(path) else { return }
        lines = Self.lines(in: try ServerFiles.text(of: path, in: session))
    }

    init(text: String) {
        lines = Self.lines(in: text)
    }

    var text: String { lines.map { $0 + "\n" }.joined() }

    /// A value without white space and quotation marks; nil if it is missing or empty.
    subscript(name: String) -> String? {
        get {
            let value = written(name)?.filter { !$0.isWhitespace && !Self.isQuote($0) }
            return value == "" ? nil : value
        }
        set {
            lines.removeAll { Self.assignment(in: $0)?.name == name }
            if let newValue { lines.append("\(name)=\(newValue)") }
        }
    }

    /// A value without the quotation marks around it; nil if it is missing or empty.
    func written(_ name: String) -> String? {
        guard let value = lines.compactMap(Self.assignment).last(where: { $0.name == name })?.value else { return nil }
        let bare = Self.isEnclosed(value) ? String(value.dropFirst().dropLast()) : value
        return bare.isEmpty ? nil : bare
    }

    /// Whether no backslash and no quotation can continue a value on the next line.
    var isOneLineEach: Bool {
        lines.compactMap(Self.assignment).allSatisfy { _, value in
            let isQuoted = value.first.map(Self.isQuote) ?? false
            return !value.hasSuffix("\\") && (!isQuoted || Self.isEnclosed(value))
        }
    }

    private static func lines(in text: String) -> [String] { text.split(whereSeparator: \.isNewline).map(String.init) }

    private static func isQuote(_ letter: Character) -> Bool { letter == "\"" || letter == "'" }

    private static func isEnclosed(_ value: String) -> Bool {
        guard let quote = value.first, isQuote(quote) else { return false }
        return value.last == quote && value.count(where: { $0 == quote }) == 2
    }

    /// nil for a comment.
    private static func assignment(in line: String) -> (name: String, value: String)? {
        guard let mark = line.firstIndex(of: "=") else { return nil }
        let name = String(line[..<mark]).filter { !$0.isWhitespace }
        guard !name.hasPrefix("#"), !name.hasPrefix(";") else { return nil }
        var value = String(line[mark...].dropFirst().drop(while: \.isWhitespace))
        while value.last?.isWhitespace == true { value.removeLast() }
        return (name, value)
    }
}
