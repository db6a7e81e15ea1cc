// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import TextFormats

/// What the inbox knows of its enclave's rules.
struct RulesInForce: Equatable, Sendable {
    /// They outdate nothing.
    static let unknown = RulesInForce(version: 0, callerDigests: [])

    let version: UInt64
    let callerDigests: Set<[UInt8]>

    /// Whether they may write another text for an entry's request, or refuse it. A peer can have newer rules.
    func outdate(_ entry: InboxEntry) -> Bool {
        guard entry.isUndecided, version != Self.unknown.version else { return false }
        // Nothing tells under which rules an earlier release has written its text.
        guard let stamp = entry.rules else { return true }
        return stamp.version < version && !callerDigests.contains(stamp.digest)
    }
}

/// A rules document, divided into its recipients and everything else that can affect an approval text.
///
/// The enclave's stamps change with any recipient. Comparing two outlines shows which requests that really concerns.
/// A wrong result permits nothing, because the enclave writes each text again before it counts approvals.
struct RulesOutline: Sendable {
    private static let fieldsOutsideTexts: Set<String> = ["$schema", "version", "valid_until", "approvers", "budgets"]

    /// An entry of `addresses`, or of a rule's `to`.
    private struct Recipient: Hashable {
        /// The whole entry, or the rule's name.
        let place: [UInt8]
        /// Its name and addresses.
        let words: [String]
    }

    let version: UInt64
    private var recipients: Set<Recipient> = []
    private var hashOfRest: [UInt8] = []

    init(document: [UInt8]) throws {
        let body = try JSONNode(parsing: document).object()
        version = UInt64(try body.required("version").number(in: 0...(1 << 53)))
        var addresses: [String: [String]] = [:]
        for node in try body["addresses"]?.elements(atMost: .max) ?? [] {
            let entry = try node.object()
            let (name, address) = try (entry.required("name").string(), entry.required("address").string())
            recipients.insert(Recipient(place: try Self.hash(of: node), words: [name, address]))
            addresses[name, default: []].append(address)
        }
        var rest = try Self.hash(of: body, without: Self.fieldsOutsideTexts.union(["addresses", "rules"]))
        for node in try body.required("rules").elements(atMost: .max) {
            let rule = try node.object()
            let name = try rule.required("name").utf8()
            let allowlist = try rule["to"]?.elements(atMost: .max).map { try $0.string() }
            rest += try Self.hash(of: rule, without: ["to"])
            rest.append(allowlist == nil ? 0 : 1)
            for word in allowlist ?? [] {
                recipients.insert(Recipient(place: name, words: [word] + addresses[word, default: []].sorted()))
            }
        }
        hashOfRest = rest.sha256
    }

    /// nil if more than recipients have changed.
    func change(since earlier: RulesOutline) -> RecipientChange? {
        guard hashOfRest == earlier.hashOfRest else { return nil }
        return RecipientChange(recipients.symmetricDifference(earlier.recipients).flatMap(\.words))
    }

    /// Independent of spacing and of the order of fields.
    private static func hash(of node: JSONNode) throws -> [UInt8] {
        switch node.kind {
        case .object: try hash(of: node.object(), without: [])
        case .array: try node.elements(atMost: .max).flatMap { try hash(of: $0) }.sha256
        case .string: try node.utf8().sha256
        default: node.written.sha256
        }
    }

    private static func hash(of object: JSONBody, without skipped: Set<String>) throws -> [UInt8] {
        var bytes: [UInt8] = []
        for name in object.names.sorted() where !skipped.contains(name) {
            bytes += try Array(name.utf8) + hash(of: object.required(name))
        }
        return bytes.sha256
    }
}

/// The names and addresses that new rules add, remove or change.
struct RecipientChange: Sendable {
    private static let shortestAddress = 20
    /// With so many equal characters at its end, an address may be the same one, or get a look-alike warning.
    private static let endingLength = (named: 6, unnamed: 4)

    private let names: Set<[UInt8]>
    private let endings: Set<[UInt8]>

    init(_ words: [String] = []) {
        names = Set(words.map { Array($0.utf8) })
        endings = Set(
            words.flatMap {
                Self.endings(in: $0, Self.endingLength.named) + Self.endings(in: $0, Self.endingLength.unnamed)
            })
    }

    /// Whether the new rules may write this text differently, or decide differently on its request.
    func concerns(_ text: ApprovalText) -> Bool {
        guard !names.isEmpty else { return false }
        let paysStranger = !text.texts(.unnamed).isEmpty
        if paysStranger, text.texts(.pay).contains(where: mayConcernStranger) { return true }
        return (text.summary + text.details).contains { line in
            let quoted = line.text.utf8.split(separator: UInt8(ascii: "\"")).map { Array($0) }
            return !names.isDisjoint(with: quoted)
                || !endings.isDisjoint(with: Self.endings(in: line.text, Self.endingLength.named))
        }
    }

    /// Only the enclave can tell whether a new recipient owns a token account.
    private func mayConcernStranger(in line: String) -> Bool {
        func has(_ phrase: ScreenPhrase) -> Bool { line.firstRange(of: phrase.rawValue) != nil }
        if has(.tokenAccount), !has(.accountOwner) { return true }
        return !endings.isDisjoint(with: Self.endings(in: line, Self.endingLength.unnamed))
    }

    /// The ends of the words that can be addresses, in lower case. Amounts have only digits.
    private static func endings(in text: String, _ length: Int) -> [[UInt8]] {
        let (digits, letters) = (UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "z"))
        return Array(text.lowercased().utf8).split { !digits.contains($0) && !letters.contains($0) }
            .filter { $0.count >= shortestAddress && !$0.allSatisfy(digits.contains) }
            .map { Array($0.suffix(length)) }
    }
}
