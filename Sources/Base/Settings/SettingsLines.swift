// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a line of the settings file is refused. It contains at most an unknown name, never a value.
package enum SettingsLineFault: Error, Equatable {
    case notNameAndValue
    case badName
    case exported
    case unmatchedQuotes
    case commentAfterValue
    case controlCharacter
    case repeated(firstLine: Int)
    case namesAFile
    case unknownName(String)
}

extension SettingsLineFault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .notNameAndValue: "expected NAME=value, or a comment that starts with #"
        case .badName:
            "a setting name can contain only uppercase letters, digits and underscores, with no spaces around it"
        case .exported: #"remove "export" and write only NAME=value"#
        case .unmatchedQuotes: "quotation marks must surround the whole value and can't appear inside it"
        case .commentAfterValue: #"put comments on their own line, or quote the value if it contains " #""#
        case .controlCharacter: "the line contains a control character; delete it"
        case .repeated(let firstLine): "this setting is already set on line \(firstLine); remove one of the two lines"
        case .namesAFile: "CONFIG_FILE can't be set inside the settings file; remove this line"
        case .unknownName(let name):
            "there is no setting \"\(PrintableText(name))\"; run with --help to list all settings"
        }
    }
}

/// Reads lines of `NAME=value`.
///
/// Blank lines and lines that begin with `#` are ignored. White space around a value is removed. A value may be
/// enclosed in `"` or `'`, and has no escapes.
enum SettingsLines {
    /// The values by their names.
    ///
    /// - Parameter path: the file, for errors and as the source of the values.
    static func entries(
        in lines: [String], path: String, knownNames: Set<String>
    ) throws(SettingsError) -> [String: SettingsEntry] {
        var entries: [String: SettingsEntry] = [:]
        for (number, line) in zip(1..., lines) {
            do throws(SettingsLineFault) {
                guard let (name, value) = try pair(in: line.unicodeScalars[...]) else { continue }
                if name == SettingsReader.configFile.name { throw .namesAFile }
                guard knownNames.contains(name) else { throw .unknownName(name) }
                if case .file(_, let first)? = entries[name]?.source { throw .repeated(firstLine: first) }
                entries[name] = SettingsEntry(text: value, source: .file(path: path, line: number))
            } catch {
                throw .badLine(path: path, line: number, fault: error)
            }
        }
        return entries
    }

    /// The name and value of a line; `nil` if it is blank or a comment.
    private static func pair(
        in line: Substring.UnicodeScalarView
    ) throws(SettingsLineFault) -> (name: String, value: String)? {
        guard let first = line.first(where: { !isSpace($0) }), first != "#" else { return nil }
        if line.starts(with: "export ".unicodeScalars) { throw .exported }
        guard let sign = line.firstIndex(of: "=") else { throw .notNameAndValue }
        guard isName(line[..<sign]) else { throw .badName }
        let value = try value(in: trimmed(line[line.index(after: sign)...]))
        return (String(line[..<sign]), value)
    }

    private static func value(in text: Substring.UnicodeScalarView) throws(SettingsLineFault) -> String {
        if text.contains(where: { $0.properties.generalCategory == .control && $0 != "\t" }) {
            throw .controlCharacter
        }
        guard let first = text.first, isQuote(first) else {
            if text.contains(where: isQuote) { throw .unmatchedQuotes }
            if holdsComment(text) { throw .commentAfterValue }
            return String(text)
        }
        let inner = text.dropFirst().dropLast()
        guard text.count >= 2, text.last == first, !inner.contains(first) else { throw .unmatchedQuotes }
        return String(inner)
    }

    private static func isName(_ text: Substring.UnicodeScalarView) -> Bool {
        guard let first = text.first, ("A"..."Z").contains(first) else { return false }
        return text.allSatisfy { ("A"..."Z").contains($0) || ("0"..."9").contains($0) || $0 == "_" }
    }

    private static func holdsComment(_ text: Substring.UnicodeScalarView) -> Bool {
        text.first == "#" || zip(text, text.dropFirst()).contains { isSpace($0) && $1 == "#" }
    }

    private static func trimmed(_ text: Substring.UnicodeScalarView) -> Substring.UnicodeScalarView {
        var text = text.drop(while: isSpace)
        while let last = text.last, isSpace(last) { text.removeLast() }
        return text
    }

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool {
        scalar == " " || scalar == "\t"
    }

    private static func isQuote(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "\"" || scalar == "'"
    }
}
