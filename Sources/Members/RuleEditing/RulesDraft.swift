// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import Members
package import Quorum
import QuotedText
import RuleAnalysis
package import Rules
package import Session
import TextFormats

/// A file of rules while a command changes it. Only ``write(_:in:)`` touches the file.
package struct RulesDraft {
    /// The rules that a change is for.
    package enum Choice: Equatable, Sendable {
        /// All that it fits.
        case fitting
        /// By their names. With none, only the document's own list changes.
        case named([String])
    }

    /// As the file has them.
    package let before: SigningRules
    /// What the author should know of the change; whole sentences.
    package internal(set) var remarks: [String] = []
    /// The options with which a command in a hint edits the same rules, such as `--propose`.
    package var hintOptions: [String] = []
    let manifest: CheckedManifest?
    var text: JSONDraft
    private let path: String

    /// Reads the file, which must be valid, but may have ended.
    package init(_ path: String, under manifest: CheckedManifest?, in session: any ToolSession) throws(CommandFailure) {
        try self.init(RulesFile.bytes(of: path, in: session), path: path, under: manifest)
    }

    /// - Parameter path: where the result is written, or a description for messages if it isn't.
    package init(_ bytes: [UInt8], path: String, under manifest: CheckedManifest?) throws(CommandFailure) {
        before = try RulesMistakes.read(bytes, under: manifest) { _ in [] }
        guard let text = JSONDraft(before.bytes) else { throw .failed("\(path) is not a JSON object.") }
        self.text = text
        self.path = path
        self.manifest = manifest
    }

    /// Whether the text differs from the file's.
    package var isChanged: Bool { text.bytes != before.bytes }

    /// Lets the rules end at a day or a time.
    package mutating func renew(until end: String) { text.set("valid_until", to: .string(end)) }

    /// Raises the version, at least to `lowest`, and checks the result.
    package mutating func finish(
        lowest: UInt64 = 0, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules {
        let memory = RulesMemory(quorumKey: before.quorumKey, in: session)
        text.set("version", to: .number(max(before.version + 1, try memory.nextVersion(), lowest)))
        let old = before
        let manifest = manifest
        do {
            return try RulesMistakes.read(text.bytes, under: manifest) { new in
                // Rules that have ended can be put right before they are renewed.
                let ending = new.validUntil == old.validUntil ? [] : new.objectionsToEnd(in: session)
                return ending + new.objections(toDraftUnder: manifest)
                    + new.weakerPairs(since: old).prefix(1).map(\.objection)
                    + new.pitfalls(since: old).prefix(1).map(\.objection)
            }
        } catch {
            let outcome = CommandFailure.Detail(
                label: "note", text: "This problem would result from your change. Nothing was written.")
            throw .refused(error.sentence, details: error.details + [outcome])
        }
    }

    /// Replaces the file in one step, unless it has changed since it was read.
    package func write(_ rules: SigningRules, in session: any ToolSession) throws(CommandFailure) {
        let lock = try FileLock(directoryOf: path)
        defer { lock.release() }
        guard try RulesFile.bytes(of: path, in: session) == before.bytes else {
            throw .failed(
                "\(path) was modified while this command was running. Nothing was written.",
                hint: "Run the command again.")
        }
        var status = stat()
        // The path is copied for the call, and the pointer to the structure is valid during it.
        guard unsafe stat(path, &status) == 0 else { throw .system("\(path) cannot be read", errno) }
        let bytes = rules.bytes
        try StagedFile(bytes.span, for: path, mode: status.st_mode & 0o777).publish(replacing: true)
        RulesAncestry.record(rules, from: before.mark, in: session)
    }
}

// MARK: The order of rules

extension SigningRules {
    /// A pair that an author wrote with an editor must not block other changes, such as removing a stolen key.
    func weakerPairs(since old: SigningRules) -> [WeakerPair] {
        let known = Set(old.weakerPairs)
        return weakerPairs.filter { !known.contains($0) }
    }
}

extension SigningRules {
    /// The same holds for these.
    fileprivate func pitfalls(since old: SigningRules) -> [Pitfall] {
        let known = Set(old.pitfalls)
        return pitfalls.filter { !known.contains($0) }
    }
}

extension Pitfall {
    var objection: CommandFailure { .failed(sentence, hint: hint) }
}

extension WeakerPair {
    fileprivate var objection: CommandFailure {
        .failed(
            "The rule \(later.quoted) would overlap the earlier rule \(earlier.quoted), but be less strict.",
            hint: """
                Apply the change to both rules. Or, if \(later.quoted) should take precedence, edit the file and move \
                it first.
                """
        )
    }
}

// MARK: The lists in rules

extension RulesDraft {
    /// The places of the chosen rules.
    func places(_ choice: Choice, fitting fits: (Rule) -> Bool) throws(CommandFailure) -> [Int] {
        let rules = before.rules
        guard case .named(let names) = choice else { return rules.indices.filter { fits(rules[$0]) } }
        if let unknown = names.first(where: { name in !rules.contains { $0.name == name } }) {
            throw .failed(
                "There is no rule named \(unknown.quoted).", hint: "The rules are \(self.names(of: rules.indices)).")
        }
        return rules.indices.filter { names.contains(rules[$0].name) }
    }

    /// Rules whose lists differ give different rights, so the author must say which of them are meant.
    func requireAlike(_ places: [Int], in fields: [String], _ choice: Choice) throws(CommandFailure) {
        let lists = Set(places.map { place in fields.map { Set(list($0, of: place)) } })
        guard choice == .fitting, lists.count > 1 else { return }
        throw .failed(
            "The rules \(names(of: places)) have different \"\(fields[0])\" lists. Nothing was written.",
            hint: "Choose which to change with --rule NAME, which can be repeated.")
    }

    func names(of places: some Sequence<Int>) -> String {
        places.map { before.rules[$0].name.quoted }.joined(separator: ", ")
    }

    func list(_ field: String, of place: Int) -> [String] {
        text.strings(at: ["rules", .element(place), .member(field)])
    }

    /// Adds a name to a list of these rules, where it is missing.
    mutating func add(_ name: String, to field: String, of places: [Int]) {
        for place in places where !list(field, of: place).contains(name) {
            text.append(.string(name), to: field, in: ["rules", .element(place)])
        }
    }
}
