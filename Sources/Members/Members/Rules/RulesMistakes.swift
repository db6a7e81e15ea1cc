// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
package import Quorum
import RuleAnalysis
package import Rules
package import Session
import TextFormats

/// All mistakes of a document.
///
/// The enclave's reader stops at the first one. So this notes it, repairs it in a copy, and reads again. What only
/// follows from an earlier mistake, or from its repair, is repaired without a note. The copy is never shown or written.
/// A reader that continued after a mistake would put half-read rules, and code to recover from them, into the enclave.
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
    private var removedElements: [Path: [Int]] = [:]
    private var repairs: [Path: Int] = [:]
    private var silenced: Set<Path> = []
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
            try requireRoom(in: copy)
            var mistakes = RulesMistakes(copy: copy, manifest: manifest)
            let further = mistakes.repairAll().map(objections) ?? []
            try CommandFailure.requireNone(of: mistakes.found + further.filter { !mistakes.isFollowUp($0) })
        }
        return try CommandFailure.explaining { try SigningRules(bytes) }
    }

    /// The enclave's reader refuses these too, but doesn't know the way out.
    private static func requireRoom(in document: JSONDraft) throws(CommandFailure) {
        let hint =
            "Remove recipients that you no longer pay. To pay more, use a rule with a budget and no allowlist, and "
            + "check each recipient in your own program: renclave signer --screening-url URL"
        let allowlists: [Path] = document.steps(in: ["rules"]).map { ["rules", $0, "to"] }
        let count = allowlists.map { document.steps(in: $0).count }.reduce(document.steps(in: ["addresses"]).count, max)
        let sizes = [
            (count, SigningRules.mostEntries, "recipients"), (document.bytes.count, Limits.rulesBytes, "bytes"),
        ]
        for (size, most, unit) in sizes where size > most {
            throw .failed(
                "The rules have \(String(size).withThousands) \(unit), but the maximum is "
                    + "\(String(most).withThousands).", hint: hint)
        }
    }

    private init(copy: JSONDraft, manifest: CheckedManifest?) {
        self.copy = copy
        self.manifest = manifest
    }

    private func isFollowUp(_ objection: CommandFailure) -> Bool {
        guard case .unfitApprover(let name) = objection.cause else { return false }
        return brokenNames.contains(name)
    }

    /// nil if a mistake cannot be repaired.
    private mutating func repairAll() -> SigningRules? {
        for _ in 0..<Self.mostRounds {
            do {
                return try SigningRules(copy.bytes)
            } catch {
                guard let refusal = error as? RequestError else { return nil }
                guard let fault = refusal.fault else {
                    found.append(.failed(refusal.message, hint: refusal.hint))
                    return nil
                }
                if !isFollowUp(at: fault.repairPath) { note(fault, hint: refusal.hint) }
                let before = copy.bytes
                repair(fault)
                guard copy.bytes != before else { return nil }
            }
        }
        return nil
    }

    private mutating func note(_ fault: FieldFault, hint: String?) {
        var shown = fault
        shown.path = asWritten(fault.path)
        if fault.rule == standInName(of: fault.path) { shown.rule = nil }
        found.append(.failed(shown.message(), hint: meantField(fault).map { "did you mean \"\($0)\"?" } ?? hint))
    }

    private func isFollowUp(at path: Path) -> Bool {
        if silenced.contains(asWritten(path)) { return true }
        guard path.count > 2, case .member(let field) = path[2] else { return false }
        if doubted.contains(field) { return true }
        guard Self.referrers.values.contains(where: { $0.contains(field) }) else { return false }
        return copy.strings(at: path).contains { text in
            brokenNames.contains { text == $0 || text.hasSuffix(" \($0)") }
        }
    }
}

// MARK: Paths

extension FieldFault {
    /// The part of the path that repairs work on: a list, its entry, a field of that, and an element of the field.
    fileprivate var repairPath: JSONDraft.Path {
        path.prefix(4).enumerated().prefix { depth, step in
            if case .member = step { depth.isMultiple(of: 2) } else { !depth.isMultiple(of: 2) }
        }.map(\.element)
    }

    /// The fields that the document or entry can have; nil unless this is an unknown field directly in one of those.
    fileprivate var knownFields: [String]? {
        guard case .unknown(let fields) = cause, repairPath == path else { return nil }
        return fields
    }
}

extension RulesMistakes {
    /// The path in the author's document, which still has the elements that the copy has lost.
    private func asWritten(_ path: Path) -> Path {
        path.reduce(into: []) { written, step in
            guard case .element(var index) = step else { return written.append(step) }
            for gone in removedElements[written, default: []].sorted() where gone <= index { index += 1 }
            written.append(.element(index))
        }
    }

    private mutating func removeElement(_ path: Path) {
        var list = asWritten(path)
        if case .element(let index) = list.popLast() { removedElements[list, default: []].append(index) }
        copy.remove(path)
    }
}

// MARK: Repairs

extension RulesMistakes {
    private mutating func repair(_ fault: FieldFault) {
        let path = fault.repairPath
        guard case .member(let list) = path.first else { return }
        if let meant = meantField(fault) {
            silenced.insert(asWritten(path.dropLast() + [.member(meant)]))
            return copy.rename(path, to: meant)
        }
        if fault.knownFields != nil { return copy.remove(path) }
        guard path.count > 1 else { return repairInDocument(list) }
        let entry = Array(path.prefix(2))
        if list != "rules" { distrust(entry, in: list) }
        guard path.count > 2, case .member(let field) = path[2] else { return removeElement(entry) }
        let place = asWritten(entry + [path[2]])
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
        for other in Self.dependents[field] ?? [] { silenced.insert(asWritten(entry + [.member(other)])) }
    }

    /// Without these, the rest of a rule cannot be judged.
    private static let essential = ["chain", "chain_ids", "allows", "primary_type", "domain"]
    /// Together, these say what a rule calls or moves.
    private static let target = ["contract", "method", "arguments", "programs"]
    /// What a stand-in can make wrong.
    private static let dependents = [
        "max_value": ["budgets"], "max_amount": ["budgets", "arguments"], "max_fee": ["budgets"],
        "approvals": ["approvers", "passkeys", "passkey_lists", "budgets"], "passkeys": ["passkey_lists"],
        "budgets": ["passkey_lists"],
    ]

    /// The field that an unknown one is a misspelling of, if its object lacks that field.
    private func meantField(_ fault: FieldFault) -> String? {
        guard let known = fault.knownFields, case .member(let name) = fault.path.last else { return nil }
        let present = copy.steps(in: fault.path.dropLast())
        return FieldSuggestion.nearest(to: name, among: known.filter { !present.contains(.member($0)) })
    }

    private mutating func repairInDocument(_ field: String) {
        silenced.insert([.member(field)])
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
        guard case .element(let index) = asWritten(entry).dropFirst().first else { return "entry" }
        return "entry-\(index)"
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
            silenced.insert(asWritten(rule + [.member(name)]))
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
