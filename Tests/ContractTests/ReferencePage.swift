// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

@testable import Contract
@testable import GatewayAPI

/// The tables of `docs/api.md` that are generated from the declarations. Each follows a comment that names it: `<!--
/// contract: request POST /generate-seed -->`, `answer`, `other` for the second form of an answer, `errors` or
/// `reasons`.
struct ReferencePage {
    private static let mark = "<!-- contract: "

    /// The names of all tables in a page.
    static func tables(of page: String) -> [String] {
        page.split(separator: "\n").filter { $0.hasPrefix(mark) }.map { name(in: $0) }
    }

    /// The page with all tables generated again. A table with an unknown name becomes empty.
    static func renewed(_ page: String) -> String {
        var lines: [Substring] = []
        var isInTable = false
        for line in page.split(separator: "\n", omittingEmptySubsequences: false) {
            if isInTable, line.hasPrefix("|") { continue }
            isInTable = line.hasPrefix(mark)
            lines.append(line)
            if isInTable { lines += (table(name(in: line)) ?? []).map { $0[...] } }
        }
        return lines.joined(separator: "\n")
    }

    private static func name(in line: Substring) -> String {
        String(line.dropFirst(mark.count).dropLast(" -->".count))
    }

    /// The lines of a table; nil for an unknown name.
    static func table(_ name: String) -> [String]? {
        let words = name.split(separator: " ")
        switch words.first {
        case "reasons":
            return ["| status | reason | when |", "|---|---|---|"]
                + Reason.allCases.flatMap { reason in
                    reason.meanings.map { ($0.status, "| \($0.status) | `\(reason.rawValue)` | \($0.meaning) |") }
                }.sorted { $0.0 < $1.0 }.map(\.1)
        case "wallet": return request(Fields(WalletCalls.source))
        case "roles":
            let rows = GatewayAPI.calls.map { call in
                ["`\(call.method.rawValue) \(call.path)`"]
                    + ([call.roles == nil] + Role.allCases.map { call.roles?.contains($0) ?? true }).map {
                        $0 ? "yes" : "–"
                    }
            }
            return ([["call", "no token"] + Role.allCases.map(\.rawValue), Array(repeating: "---", count: 7)] + rows)
                .map { "| \($0.joined(separator: " | ")) |" }
        case "errors": return answer(Fields(ErrorAnswer.keys))
        case "request", "answer", "other":
            let call = GatewayAPI.calls.first {
                "\($0.method.rawValue) \($0.path)" == words.dropFirst().joined(separator: " ")
            }
            guard let call else { return nil }
            if words.first == "answer" { return answer(call.answer.fields) }
            if words.first == "other" {
                guard case .either(_, let others) = call.answer else { return nil }
                return answer(others)
            }
            if case .either(let fields, _) = call.body { return request(fields) }
            let shared = call.request.names.contains("wallet") ? Fields(WalletCalls.source).names : []
            return request(Fields(call.request.all.filter { !shared.contains($0.name) }))
        default: return nil
        }
    }

    private static func request(_ fields: Fields) -> [String] {
        ["| field | | |", "|---|---|---|"]
            + rows(of: fields) { name, field in
                let form = field.anyForm
                let need = form.isRequired ? "required" : "optional"
                return "| `\(name)` | \(need) | \(sentence(form.rule)) \(field.summary) |"
            }
    }

    private static func answer(_ fields: Fields) -> [String] {
        ["| field | |", "|---|---|"]
            + rows(of: fields) { name, field in
                let rule = field.anyForm.rule
                // Simple types need no description.
                let isPlain = ["`true`", "a ", "an ", "from "].contains { rule.hasPrefix($0) } || rule.count > 60
                return "| `\(name)` | \(isPlain ? "" : sentence(rule) + " ")\(field.summary) |"
            }
    }

    private static func sentence(_ rule: String) -> String {
        rule.prefix(1).uppercased() + rule.dropFirst() + "."
    }

    private static func rows(of fields: Fields, _ row: (String, any DeclaredField) -> String) -> [String] {
        // The bodies in a batch have the table of their own call.
        var known: Set = [WalletCalls.sign.request.names]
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
            let step = field.anyForm.rule.hasPrefix("a list") ? "[]." : "."
            rows += Self.rows(of: nested, in: name + step, &known, row)
        }
        return rows
    }
}
