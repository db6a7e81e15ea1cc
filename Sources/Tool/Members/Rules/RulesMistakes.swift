// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Quorum
import RuleAnalysis
package import Rules
package import Session
import TextFormats

/// All mistakes of a document.
///
/// The enclave's reader stops at the first one. So this notes it, repairs it in a copy, and reads again. What only
/// follows from an earlier mistake, or from its repair, is repaired without a note. The copy is never shown or written.
package struct RulesMistakes {
    private typealias Path = JSONDraft.Path

    private static let mostRounds = 300
    /// The fields that can name the entries of each list.
    private static let referrers = [
        "callers": ["callers"], "wallets": ["wallets"], "budgets": ["budgets"],
        "addresses": ["to", "contract", "programs", "arguments"],
        "assets": ["limit", "budgets", "contract", "to", "arguments", "max_value", "max_amount", "max_fee"],
    ]

    private(set) var found: [CommandFailure] = []
    private var copy: JSONDraft
    private let manifest: CheckedManifest?
    /// The keys of these three are paths in the author's document, such as `rules[2].to`.
    private var removedElements: [String: [Int]] = [:]
    private var repairs: [String: Int] = [:]
    private var silenced: Set<String> = []
    /// The names and symbols of entries with a mistake.
    private var brokenNames: Set<String> = []
    /// Fields that may name an entry whose name could not be read.
    private var doubted: Set<String> = []

    /// The rules in a draft.
    ///
    /// - Parameter objections: what else speaks against rules that can be read.
    /// - Throws: all mistakes and objections, as one failure.
    package static func read(
        _ bytes: [UInt8], under manifest: CheckedManifest?, objections: (SigningRules) -> [CommandFailure]
    ) throws(CommandFailure) -> SigningRules {
        if let rules = try? SigningRules(bytes) {
            try CommandFailure.requireNone(of: objections(rules))
            return rules
        }
        if let copy = JSONDraft(bytes), copy.has(["format"]) || copy.has(["rules"]) {
            var mistakes = RulesMistakes(copy: copy, manifest: manifest)
            let further = mistakes.repairAll().map(objections) ?? []
            try CommandFailure.requireNone(of: mistakes.found + further.filter { !mistakes.isFollowUp($0) })
        }
        return try CommandFailure.explaining { try SigningRules(bytes) }
    }

    private init(copy: JSONDraft, manifest: CheckedManifest?) {
        self.copy = copy
        self.manifest = manifest
    }

    private func isFollowUp(_ objection: CommandFailure) -> Bool {
        brokenNames.contains { objection.sentence.contains("approver \($0.quoted)") }
    }

    /// nil if a mistake cannot be repaired.
    private mutating func repairAll() -> SigningRules? {
        for _ in 0..<Self.mostRounds {
            do {
                return try SigningRules(copy.bytes)
            } catch {
                guard let refusal = error as? RequestError else { return nil }
                let path = path(of: refusal.field ?? "")
                if !isFollowUp(at: path) { note(refusal, at: path) }
                let before = copy.bytes
                repair(refusal, at: path)
                guard copy.bytes != before else { return nil }
            }
        }
        return nil
    }

    private mutating func note(_ refusal: RequestError, at path: Path) {
        let (inCopy, written) = (text(of: path, asWritten: false), text(of: path))
        var message = refusal.message.replacing("field \"\(inCopy)", with: "field \"\(written)", maxReplacements: 1)
        if path.count > 1 {
            message = message.replacing(" This is in the rule \"\(standInName(of: path))\".", with: "")
        }
        let hint = meantField(refusal, at: path).map { "did you mean \"\($0)\"?" } ?? refusal.hint
        found.append(.failed(message, hint: hint))
    }

    private func isFollowUp(at path: Path) -> Bool {
        if silenced.contains(text(of: path)) { return true }
        guard path.count > 2, case .member(let field) = path[2] else { return false }
        if doubted.contains(field) { return true }
        guard Self.referrers.values.contains(where: { $0.contains(field) }) else { return false }
        return copy.strings(at: path).contains { text in
            brokenNames.contains { text == $0 || text.hasSuffix(" \($0)") }
        }
    }
}

// MARK: Paths

extension RulesMistakes {
    /// The path of a refusal's field, down to a list, its entry, a field of that, and an element of the field.
    private func path(of field: String) -> Path {
        var (path, rest) = (Path(), field[...])
        while !rest.isEmpty, path.count < 4 {
            if path.count % 2 == 1 {
                let digits = rest.dropFirst().prefix { $0 != "]" }
                guard rest.first == "[", let index = Int(digits) else { break }
                path.append(.element(index))
                rest = rest.dropFirst(digits.count + 2)
            } else {
                if !path.isEmpty { rest = rest.dropFirst() }
                let isWholeName = copy.steps(in: path).contains(.member(String(rest)))
                let name = isWholeName ? rest : rest.prefix { $0 != "." && $0 != "[" }
                path.append(.member(String(name)))
                rest = rest.dropFirst(name.count)
            }
        }
        return path
    }

    /// - Parameter asWritten: whether to count the elements that the copy has lost.
    private func text(of path: Path, asWritten: Bool = true) -> String {
        var text = ""
        for step in path {
            switch step {
            case .member(let name): text += text.isEmpty ? name : ".\(name)"
            case .element(var index):
                for gone in removedElements[text, default: []].sorted() where asWritten && gone <= index { index += 1 }
                text += "[\(index)]"
            }
        }
        return text
    }

    private mutating func removeElement(_ path: Path) {
        let written = text(of: path).split(separator: "[").last.flatMap { Int($0.dropLast()) }
        if let written { removedElements[text(of: path.dropLast()), default: []].append(written) }
        copy.remove(path)
    }
}

// MARK: Repairs

extension RulesMistakes {
    private mutating func repair(_ refusal: RequestError, at path: Path) {
        guard case .member(let list) = path.first else { return }
        if let meant = meantField(refusal, at: path) {
            silenced.insert(text(of: path.dropLast() + [.member(meant)]))
            return copy.rename(path, to: meant)
        }
        if isUnknown(refusal, at: path) { return copy.remove(path) }
        guard path.count > 1 else { return repairInDocument(list) }
        let entry = Array(path.prefix(2))
        if list != "rules" { distrust(entry, in: list) }
        guard path.count > 2, case .member(let field) = path[2] else { return removeElement(entry) }
        let place = text(of: entry + [path[2]])
        silenced.insert(place)
        if path.count == 4, !Self.essential.contains(field), copy.steps(in: entry + [path[2]]).count > 1 {
            return removeElement(path)
        }
        repairs[place, default: 0] += 1
        if repairs[place] == 1, let value = standIn(for: field, of: entry) {
            copy.set(field, to: value, in: entry)
        } else if list == "rules", !Self.essential.contains(field), copy.has(entry + [path[2]]) {
            removeFromRule(field, entry)
        } else {
            return removeElement(entry)
        }
        for other in Self.dependents[field] ?? [] { silenced.insert(text(of: entry + [.member(other)])) }
    }

    /// Without these, the rest of a rule cannot be judged.
    private static let essential = ["chain", "chain_ids", "allows", "primary_type", "domain"]
    /// Together, these say what a rule calls or moves.
    private static let target = ["contract", "method", "arguments", "programs"]
    /// What a stand-in can make wrong.
    private static let dependents = [
        "max_value": ["budgets"], "max_amount": ["budgets", "arguments"], "max_fee": ["budgets"],
        "approvals": ["approvers", "passkeys", "budgets"],
    ]

    /// The field that an unknown one is a misspelling of, if its object lacks that field.
    private func meantField(_ refusal: RequestError, at path: Path) -> String? {
        guard isUnknown(refusal, at: path), case .member(let name) = path.last else { return nil }
        // The hint ends with the known fields.
        let known = refusal.hint?.split(separator: ",").compactMap { $0.split(separator: " ").last.map(String.init) }
        let present = copy.steps(in: path.dropLast())
        return FieldSuggestion.nearest(to: name, among: (known ?? []).filter { !present.contains(.member($0)) })
    }

    private func isUnknown(_ refusal: RequestError, at path: Path) -> Bool {
        refusal.message.hasPrefix("The field \"\(text(of: path, asWritten: false))\" is unknown.")
    }

    private mutating func repairInDocument(_ field: String) {
        silenced.insert(field)
        let standIns: [String: JSONValue] = [
            "format": .string(FirstRules.format), "version": .number(1), "valid_until": .string("9999-01-01"),
            "quorum_key": .hex(manifest?.quorumKey.fingerprint ?? Array(repeating: 0, count: 32)),
            "namespace": .string(manifest?.manifest.namespace.name ?? ""),
        ]
        if let value = standIns[field] { return copy.set(field, to: value) }
        let entries: [Path] = copy.steps(in: [.member(field)]).map { [.member(field), $0] }
        for key in ["name", "public_key"] {
            let texts = entries.map { copy.string(at: $0 + [.member(key)]) }
            let twin = texts.indices.first { texts[$0] != nil && texts[..<$0].contains(texts[$0]) }
            guard let twin, case .element = entries[twin][1] else { continue }
            if field != "rules" { distrust(entries[twin], in: field) }
            return removeElement(entries[twin])
        }
        brokenNames.formUnion(copy.strings(at: [.member(field)]))
        doubted.formUnion(Self.referrers[field] ?? [])
        copy.set(field, to: .array([]))
    }

    /// What names this entry is not reported.
    private mutating func distrust(_ entry: Path, in list: String) {
        guard let name = copy.string(at: entry + [list == "assets" ? "symbol" : "name"]) else {
            return doubted.formUnion(Self.referrers[list] ?? [])
        }
        brokenNames.insert(name)
        // The symbol may have been meant for a budget that has other assets too.
        guard list == "assets" else { return }
        let budgets: [Path] = copy.steps(in: ["budgets"]).map { ["budgets", $0] }
        for budget in budgets where copy.string(at: budget + ["limit"])?.hasSuffix(" \(name)") == true {
            brokenNames.formUnion(copy.strings(at: budget + ["name"]))
        }
    }

    private mutating func standIn(for field: String, of entry: Path) -> JSONValue? {
        switch field {
        case "name": .string(standInName(of: entry))
        case "limit": .string("0 BTC")
        case "window": .string("24h")
        case "max_value", "max_amount", "max_fee": .string("0")
        case "approvals": .number(1)
        case "callers": .array([.string(anyCaller())])
        default: nil
        }
    }

    private func standInName(of entry: Path) -> String {
        "entry-" + text(of: Array(entry.prefix(2))).filter(\.isNumber)
    }

    private mutating func anyCaller() -> String {
        if let name = copy.string(at: ["callers", .element(0), "name"]) { return name }
        let generatorOfP256 = "036b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
        copy.append(.fields(["name": .string("any"), "public_key": .string(generatorOfP256)]), to: "callers")
        return "any"
    }

    /// A rule with approvals needs neither limits nor budgets, so the other fields can still be judged.
    private mutating func removeFromRule(_ field: String, _ rule: Path) {
        let isTarget = Self.target.contains(field)
        guard isTarget || field == "budgets" else { return copy.remove(rule + [.member(field)]) }
        for name in ["budgets"] + (isTarget ? Self.target + ["max_amount"] : []) {
            silenced.insert(text(of: rule + [.member(name)]))
            copy.remove(rule + [.member(name)])
        }
        if !copy.has(rule + ["approvals"]) { copy.set("approvals", to: .number(1), in: rule) }
    }
}

extension CommandFailure {
    /// Fails with the only mistake of a document, or with the list of several.
    static func requireNone(of mistakes: [CommandFailure]) throws(CommandFailure) {
        guard let first = mistakes.first else { return }
        guard mistakes.count > 1 else { throw first }
        let details = mistakes.enumerated().flatMap { number, mistake in
            [Detail(label: "\(number + 1)", text: mistake.sentence)]
                + mistake.details.map { Detail(label: "   \($0.label)", text: $0.text) }
        }
        throw .refused("The rules contain \(mistakes.count) errors.", details: details)
    }
}
