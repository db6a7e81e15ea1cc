// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import Rules
import TextFormats

/// How the named addresses of two documents differ, with one line for each recipient.
struct RecipientChanges {
    /// Recipients for the same chains, which are all added or all removed.
    private struct Group {
        let sign: RuleChange.Phrase
        let chains: String
        let entries: [Names.KnownAddress]

        var verb: String { sign == .added ? "added" : "removed" }
        var counted: String { "\(String(entries.count).withThousands) recipients" }
    }

    private let groups: [Group]
    private let redefined: [(before: Names.KnownAddress, after: Names.KnownAddress)]

    init(from old: Names, to new: Names) {
        func grouped(_ entries: [Names.KnownAddress], as sign: RuleChange.Phrase) -> [Group] {
            Dictionary(grouping: entries, by: \.chainsInWords).sorted { $0.key < $1.key }.map {
                Group(sign: sign, chains: $0.key, entries: $0.value)
            }
        }
        let (before, after) = (old.addressesByName, new.addressesByName)
        groups =
            grouped(old.addresses.filter { after[$0.key] == nil }, as: .removed)
            + grouped(new.addresses.filter { before[$0.key] == nil }, as: .added)
        redefined = new.addresses.compactMap { entry in
            guard let earlier = before[entry.key], earlier != entry else { return nil }
            return (earlier, entry)
        }
    }

    /// Whether a name now has another address or memo.
    var movesName: Bool { redefined.contains { $0.before.payee != $0.after.payee } }

    /// The lines for names that stay, with another address, memo or chain.
    func redefinitions(quote: Quoting) -> [Statement] {
        func statement(_ entry: Names.KnownAddress) -> Statement {
            ("Address", "\(quote(entry.name)) on \(entry.chainsInWords) is \(entry.payee)")
        }
        return redefined.flatMap { SigningRules.difference([statement($0.before)], [statement($0.after)]) }
    }

    /// A name alone permits nothing. A rule that lists it has its own change.
    func changes(quote: Quoting) -> [RuleChange] {
        groups.map { group in
            let subject =
                group.entries.count == 1 ? "The recipient \(quote(group.entries[0].name)) is" : "\(group.counted) are"
            let lines: [Statement] = group.entries.map { (group.sign.rawValue, "\($0.payee) \(quote($0.name))") }
            return RuleChange("\(subject) \(group.verb) on \(group.chains)", lines, permitsMore: false)
        }
    }

    /// A rule's lines that go or come. One line stands for a long group only if every recipient in it is affected.
    func difference(from old: Rule, to new: Rule) -> [Statement] {
        var lines = SigningRules.difference(
            old.splittingAllowlist(in: old.statements, longerThan: 0),
            new.splittingAllowlist(in: new.statements, longerThan: 0))
        let label = RuleLine.Label.to.rawValue
        for group in groups where group.entries.count > Rule.mostRecipientsInLine {
            let texts = Set(group.entries.map { "\(label): \($0.payee) (\"\($0.name)\")" })
            func isInGroup(_ line: Statement) -> Bool { line.label == group.sign.rawValue && texts.contains(line.text) }
            guard lines.count(where: isInGroup) == group.entries.count else { continue }
            lines.removeAll(where: isInGroup)
            lines.append((group.sign.rawValue, "\(label): the \(group.counted) \(group.verb) on \(group.chains)"))
        }
        return lines
    }
}

extension Rule {
    /// A longer allowlist gets one line for each recipient.
    package static let mostRecipientsInLine = 3

    /// The same rows, except that the one with this rule's allowlist is repeated for each recipient.
    package func splittingAllowlist(
        in rows: [Statement], longerThan most: Int = Rule.mostRecipientsInLine
    ) -> [Statement] {
        let recipients = receiversInWords.sorted()
        guard recipients.count > most else { return rows }
        let whole = recipients.joined(separator: ", ")
        return rows.flatMap { row -> [Statement] in row.text == whole ? recipients.map { (row.label, $0) } : [row] }
    }
}

extension Names {
    /// The named addresses, by ``KnownAddress/key``.
    package var addressesByName: [String: KnownAddress] {
        Dictionary(addresses.map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })
    }
}

extension Names.KnownAddress {
    /// Its network and name, which no other entry of a document shares.
    package var key: String { "\(network) \(name)" }

    /// Whom the name stands for in an allowlist.
    package var payee: Payee { Payee(address, memo: memo) }

    fileprivate var chainsInWords: String {
        guard let known = Network(named: network), known.family.hasManyCoins else { return network }
        guard let chainIDs else { return "every EVM chain" }
        return chainIDs.sorted().map { ChainWord(known, chainID: $0).description }.joined(separator: " and ")
    }
}
