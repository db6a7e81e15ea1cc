// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import Contract
@testable import GatewayAPI

/// The tables of `docs/api.md` that are generated from the declarations. Each follows a comment that names it, and ends
/// at an empty line: `<!-- contract: request POST /generate-seed -->`, `answer`, `other` for the second form of an
/// answer, `object` with a title of ``SharedObject``, `wallet`, `words`, `roles`, `errors` or `reasons`.
struct ReferencePage {
    private static let mark = "<!-- contract: "
    /// Long lists of allowed words, which stand once: the field, and how the list begins.
    private static let wordLists = [("chain", "one of bitcoin, "), ("language", "one of english, ")]

    /// The names of all tables in a page.
    static func tables(of page: String) -> [String] {
        page.split(separator: "\n").filter { $0.hasPrefix(mark) }.map { name(in: $0) }
    }

    /// The page with all tables generated again. A table with an unknown name becomes empty, and one that repeats an
    /// earlier call's becomes a link.
    static func renewed(_ page: String) -> String {
        var lines: [String] = []
        var firstNames: [[String]: String] = [:]
        var isInTable = false
        for line in page.split(separator: "\n", omittingEmptySubsequences: false) {
            if isInTable, !line.isEmpty { continue }
            isInTable = line.hasPrefix(mark)
            lines.append(String(line))
            guard isInTable, let rows = table(name(in: line)) else { continue }
            if rows.count > 1, let first = firstNames[rows] {
                lines.append(reference(to: first))
            } else {
                firstNames[rows] = name(in: line)
                lines += rows
            }
        }
        return lines.joined(separator: "\n")
    }

    private static func name(in line: Substring) -> String {
        String(line.dropFirst(mark.count).dropLast(" -->".count))
    }

    private static func reference(to table: String) -> String {
        let call = subject(of: table)
        let anchor = call.lowercased().split(separator: "/").joined().split(separator: " ").joined(separator: "-")
        return "The \(table.hasPrefix("request") ? "request" : "response") has the same fields as in "
            + "[`\(call)`](#\(anchor))."
    }

    private static func subject(of table: String) -> String {
        table.split(separator: " ").dropFirst().joined(separator: " ")
    }

    /// The lines of a table; nil for an unknown name.
    static func table(_ name: String) -> [String]? {
        if name == "reasons" { return reasons }
        if name == "roles" { return roles }
        if name == "words" { return words }
        if name.hasPrefix("object ") {
            return SharedObject.all.first { $0.title == subject(of: name) }?.fields.map { request($0, "field") }
        }
        guard let fields = fields(of: name) else { return nil }
        let isRequest = name.hasPrefix("request ") || name == "wallet"
        if let object = SharedObject.having(fields) {
            return ["The \(isRequest ? "request" : "response") is \(object.link)."]
        }
        return isRequest ? request(fields, "request field") : answer(fields)
    }

    /// The fields of a table; nil for an unknown name.
    static func fields(of name: String) -> Fields? {
        if name == "wallet" { return Fields(WalletCalls.source) }
        if name == "errors" { return Fields(ErrorAnswer.keys) }
        let call = GatewayAPI.calls.first { "\($0.method.rawValue) \($0.path)" == subject(of: name) }
        guard let call else { return nil }
        switch name.split(separator: " ").first {
        case "answer": return call.answer.fields
        case "other":
            guard case .either(_, let others) = call.answer else { return nil }
            return others
        case "request":
            if case .either(let fields, _) = call.body { return fields }
            let shared = call.request.names.contains("wallet") ? Fields(WalletCalls.source).names : []
            return Fields(call.request.all.filter { !shared.contains($0.name) })
        default: return nil
        }
    }

    private static var reasons: [String] {
        ["| status | reason | when |", "|---|---|---|"]
            + Reason.allCases.flatMap { reason in
                reason.meanings.map { ($0.status, "| \($0.status) | `\(reason.rawValue)` | \($0.meaning) |") }
            }.sorted { $0.0 < $1.0 }.map(\.1)
    }

    private static var roles: [String] {
        let rows = GatewayAPI.calls.map { call in
            ["`\(call.method.rawValue) \(call.path)`"]
                + ([call.roles == nil] + Role.allCases.map { call.roles?.contains($0) ?? true }).map {
                    $0 ? "yes" : "–"
                }
        }
        return ([["call", "no token"] + Role.allCases.map(\.rawValue), Array(repeating: "---", count: 8)] + rows)
            .map { "| \($0.joined(separator: " | ")) |" }
    }

    private static var words: [String] {
        var lines = ["| field | values |", "|---|---|"]
        for (name, start) in wordLists {
            let rule = WalletCalls.sign.request.all.map { $0.anyForm.rule }.first { $0.hasPrefix(start) } ?? ""
            let values = rule.dropFirst("one of ".count).split(separator: ", ").map { "`\($0)`" }
            lines.append("| `\(name)` | \(values.joined(separator: ", ")) |")
        }
        return lines
    }

    private static func request(_ fields: Fields, _ heading: String) -> [String] {
        ["| \(heading) | | content |", "|---|---|---|"]
            + rows(of: fields) { name, field in
                let form = field.anyForm
                let need = form.isRequired ? "required" : "optional"
                return "| `\(name)` | \(need) | \(sentence(form.rule)) \(summary(field)) |"
            }
    }

    private static func answer(_ fields: Fields) -> [String] {
        ["| response field | content |", "|---|---|"]
            + rows(of: fields) { name, field in
                let rule = field.anyForm.rule
                // Simple types need no description.
                let isPlain = ["`true`", "a ", "an ", "from "].contains { rule.hasPrefix($0) } || rule.count > 60
                return "| `\(name)` | \(isPlain ? "" : sentence(rule) + " ")\(summary(field)) |"
            }
    }

    private static func summary(_ field: any DeclaredField) -> String {
        guard let nested = field.anyForm.nested, let object = SharedObject.having(nested) else { return field.summary }
        return "\(field.summary) \(isList(field) ? "Each" : "It") is \(object.link)."
    }

    private static func isList(_ field: any DeclaredField) -> Bool { field.anyForm.rule.hasPrefix("a list") }

    /// A rule for a reader: without a range of one length, and without a bound that only the integer's size sets.
    private static func sentence(_ rule: String) -> String {
        if let (name, _) = wordLists.first(where: { rule.hasPrefix($0.1) }) {
            return "One of [the \(name)s](#chains-and-languages)."
        }
        var words = rule.split(separator: " ").map(String.init)
        if words.count > 3, words[1] == "to", words[0] == words[2] { words.removeFirst(2) }
        if words.count == 4, words[0] == "from", let highest = Int(words[3]), highest >= 1 << 47 {
            return "A whole number from \(words[1])."
        }
        let text = words.joined(separator: " ")
            .replacing("UTF-8, with no control characters, format characters or line separators", with: "visible text")
        return text.prefix(1).uppercased() + text.dropFirst() + "."
    }

    private static func rows(of fields: Fields, _ row: (String, any DeclaredField) -> String) -> [String] {
        // The bodies in a batch have the table of their own call.
        var known = Set([WalletCalls.sign.request.names] + SharedObject.all.compactMap { $0.fields?.names })
        return rows(of: fields, in: "", &known, row)
    }

    /// The fields of a nested object follow its own row, with their path. If several objects have the same fields, they
    /// are listed once.
    private static func rows(
        of fields: Fields, in prefix: String, _ known: inout Set<[String]>, _ row: (String, any DeclaredField) -> String
    ) -> [String] {
        var rows: [String] = []
        for field in fields.all {
            let name = prefix + field.name
            rows.append(row(name, field))
            guard let nested = field.anyForm.nested, known.insert(nested.names).inserted else { continue }
            rows += Self.rows(of: nested, in: name + (isList(field) ? "[]." : "."), &known, row)
        }
        return rows
    }
}

/// An object that several calls use. It has one table, and the calls link to it.
struct SharedObject {
    let title: String
    let fields: Fields?

    static let all = [
        SharedObject("Approval", "request POST /sign", "approvals"),
        SharedObject("Waiting cause", "errors", "because"),
        SharedObject("Inbox entry", "request POST /inbox/copies", "requests"),
        SharedObject("Rules bundle", "request POST /rules"),
        SharedObject("Proposal", "request POST /proposals/copy"),
        SharedObject("Signed text", "request POST /budgets/handover"),
        SharedObject("Manifest bundle", "request POST /enclave/boot-standard"),
        SharedObject("Encrypted share", "answer POST /enclave/genesis-boot", "encrypted_shares"),
    ]

    /// The fields of a table, or those of one of its fields.
    private init(_ title: String, _ table: String, _ field: String? = nil) {
        self.title = title
        let outer = ReferencePage.fields(of: table)
        fields = field == nil ? outer : outer?.all.first { $0.name == field }?.anyForm.nested
    }

    static func having(_ fields: Fields) -> SharedObject? { all.first { $0.fields?.names == fields.names } }

    var link: String {
        let name = title.lowercased()
        let article = "aeiou".contains(name.prefix(1)) ? "an" : "a"
        return "\(article) [\(name)](#\(name.split(separator: " ").joined(separator: "-")))"
    }
}
