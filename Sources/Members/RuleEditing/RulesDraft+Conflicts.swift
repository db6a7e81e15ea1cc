// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// A name that a table, or the document, gives to an address.
private struct NamedPayee {
    let name: String
    let payee: Payee
    /// nil if the rules already have it.
    var row: Int?

    var source: String { "\(name.quoted) in \(row.map { "row \($0)" } ?? "the rules")" }
}

extension RulesDraft {
    /// Finds the rows of a table that could be mistaken for another row, or for something in the rules. No one would
    /// notice these among hundreds, so they can only be added singly. An exact repeat is harmless.
    ///
    /// - Returns: a sentence for each such row, by its number.
    package func conflicts(among rows: [Int: NewRecipient]) -> [Int: String] {
        var conflicts: [Int: String] = [:]
        let new = rows.filter { $0.value.earlier == nil }.sorted { $0.key < $1.key }
        for (network, rows) in Dictionary(grouping: new, by: \.value.chain.network) {
            let named = before.names.addresses.filter { $0.network == network.name }
            var all = named.map { NamedPayee(name: $0.name, payee: $0.payee) }
            all += before.names.assets(on: network).compactMap { asset in
                asset.contract.map { NamedPayee(name: asset.symbol, payee: Payee($0, memo: nil)) }
            }
            all += rows.map { NamedPayee(name: $0.value.entry.name, payee: $0.value.entry.payee, row: $0.key) }
            let listed = before.rules.filter { $0.kind.network == network }.flatMap { $0.receivers.payees ?? [] }
            conflicts.merge(Self.conflicts(ofAddresses: all, beside: listed)) { first, _ in first }
            for (first, second) in SimilarNames.pairs(in: all.map(\.name)) {
                guard let row = all[second].row, all[first].payee != all[second].payee else { continue }
                conflicts[row] =
                    "The name looks the same as \(all[first].source), which has a different address or memo. "
                    + "Correct or rename one of them."
            }
        }
        return conflicts
    }

    private static func conflicts(ofAddresses all: [NamedPayee], beside listed: [Payee]) -> [Int: String] {
        let advice = "delete this row, and add it afterward with renclave rules add recipient NAME ADDRESS"
        let byAddress = Dictionary(grouping: all, by: \.payee.address)
        let lookAlikes = LookAlikes(among: (all.map(\.payee) + listed).map(\.address))
        var conflicts: [Int: String] = [:]
        for new in all {
            guard let row = new.row else { continue }
            if let other = lookAlikes.first(like: new.payee.address) {
                let source = byAddress[other]?.first?.source ?? "on an allowlist"
                conflicts[row] =
                    "LOOK-ALIKE: \(new.payee.address) resembles \(other) (\(source)), but is a DIFFERENT address. "
                    + "If the recipient confirms the whole address, \(advice)"
            } else if let first = byAddress[new.payee.address]?.first(where: { $0.payee == new.payee }),
                first.name != new.name
            {
                conflicts[row] = "This is also the address of \(first.source). If both names are right, \(advice)"
            }
        }
        return conflicts
    }
}
