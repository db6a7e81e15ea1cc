// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Members
import Networks
import QuotedText
package import RuleAnalysis
import Rules
package import Session
import TextFormats

/// A recipient whose name and address are valid, and don't contradict the rules.
package struct NewRecipient {
    let entry: Names.KnownAddress
    let chain: ChainWord
    /// As the author wrote them.
    fileprivate let written: (address: String, memo: String?)
    /// The document's entry with this name.
    let earlier: Names.KnownAddress?

    /// Without a chain, a name that already has chains keeps to them.
    fileprivate var chains: [ChainWord] {
        guard chain.chainID == nil, let known = earlier?.chainIDs else { return [chain] }
        return known.sorted().map { ChainWord(chain.network, chainID: $0) }
    }
}

extension RulesDraft {
    /// Names one address, and lists it in rules.
    package mutating func addReceiver(
        _ name: String, address: String, memo: String?, on given: ChainWord?, to choice: Choice, closesOpenRules: Bool
    ) throws(CommandFailure) {
        let new = try recipient(name, address: address, memo: memo, on: given, for: choice)
        try addRecipients([new], to: choice, closesOpenRules: closesOpenRules)
    }

    /// Validates a recipient without changing anything.
    ///
    /// - Parameter given: nil for the chain in the address's prefix, or else the only network of the rules with such
    ///   addresses.
    package func recipient(
        _ name: String, address: String, memo: String?, on given: ChainWord?, for choice: Choice
    ) throws(CommandFailure) -> NewRecipient {
        let (name, pasted) = (name.trimmed, try PastedAddress(address, on: given))
        let (network, payee) = try self.payee(at: pasted.text, given: pasted.chain?.network)
        let chain = pasted.chain ?? ChainWord(network)
        if chain.chainID != nil, choice == .fitting { try requireRule(for: chain) }
        if let pitfall = before.pitfall(ofRecipient: payee.address, on: network) { throw pitfall.objection }
        guard (1...64).contains(name.unicodeScalars.count), name.unicodeScalars.allSatisfy(\.isVisible),
            name != "self", network.address(name) == nil
        else { throw .failed(#"The name must have 1 to 64 visible characters, and must not be an address or "self"."#) }
        let entry = Names.KnownAddress(
            name, on: network, address: payee.address, memo: memo.map { Array($0.utf8) } ?? payee.memo)
        guard payee.memo == nil || payee == entry.payee else {
            throw .failed("The memo doesn't match the tag embedded in the address.", hint: "Leave out the memo.")
        }
        let earlier = before.names.addresses.first { $0.name == name && $0.network == network.name }
        if let earlier, earlier.payee != entry.payee {
            throw .failed(
                "The name \(name.quoted) already refers to \(earlier.payee).",
                hint: "Choose another name, or remove that recipient.")
        }
        return NewRecipient(entry: entry, chain: chain, written: (pasted.text, memo), earlier: earlier)
    }

    /// Names addresses, and lists each in the chosen rules for its chain.
    ///
    /// - Parameters:
    ///   - recipients: without ``conflicts(among:)``.
    ///   - closesOpenRules: whether rules that pay anyone without approvals, or up to a ceiling, get a list too.
    package mutating func addRecipients(
        _ recipients: [NewRecipient], to choice: Choice, closesOpenRules: Bool
    ) throws(CommandFailure) {
        let original = self
        let groups = Dictionary(grouping: recipients) { "\($0.chain) \($0.chains)" }.sorted { $0.key < $1.key }
        var used: Set<Int> = []
        for (_, group) in groups {
            let chosen = try original.rules(for: group, choice, closesOpenRules: closesOpenRules)
            for place in chosen {
                var listed = Set(list("to", of: place))
                let missing = group.map(\.entry.name).filter { listed.insert($0).inserted }
                text.append(contentsOf: missing.map(JSONValue.string), to: "to", in: ["rules", .element(place)])
            }
            used.formUnion(chosen)
            remarks += notes(on: group[0].chain, beside: chosen).filter { !remarks.contains($0) }
        }
        if let unused = try places(choice, fitting: { _ in false }).first(where: { !used.contains($0) }) {
            throw inapplicable(unused, to: recipients)
        }
        addEntries(of: recipients)
    }

    /// - Parameter group: recipients on the same chains; at least one.
    private func rules(
        for group: [NewRecipient], _ choice: Choice, closesOpenRules: Bool
    ) throws(CommandFailure) -> [Int] {
        let (chain, chains) = (group[0].chain, group[0].chains)
        let ceilings = before.ceilings.map(\.name)
        let holding = Set(before.rules.indices.filter(before.holdsItsRecipients).map { before.rules[$0].name })
        let candidates = try places(choice) { rule in
            guard !holding.contains(rule.name) else { return false }
            // A rule for sweeps must not begin to pay customers' deposits to a supplier.
            guard chains.contains(where: rule.isFor), rule.paysReceivers(on: chain.network), rule.receivers.payees != []
            else { return false }
            return rule.receivers.payees != nil
                || closesOpenRules && (rule.approvals == 0 || ceilings.contains(rule.name))
        }
        let chosen = candidates.filter { before.rules[$0].isFor(chain) }
        if chosen.isEmpty, let other = candidates.first { throw inapplicable(other, to: group) }
        let withList = chosen.filter { before.rules[$0].receivers.payees != nil }
        let isRepeat = withList.allSatisfy { Set(list("to", of: $0)).isSuperset(of: group.map(\.entry.name)) }
        guard !isRepeat else { return chosen }
        try requireAlike(withList, in: ["to"], choice)
        let wider = withList.filter { isForOtherChainsToo($0, beside: chain) }
        guard wider.isEmpty || choice != .fitting else {
            throw .failed(
                "The allowlist of \(names(of: wider)) also applies to chains other than \(chain). Nothing was written.",
                hint: "If the recipient has this address on all of them, choose the rules with --rule NAME.")
        }
        return chosen
    }

    private func isForOtherChainsToo(_ place: Int, beside chain: ChainWord) -> Bool {
        chain.chainID != nil && before.rules[place].chainIDs.identifiers?.count != 1
    }

    private func inapplicable(_ place: Int, to recipients: [NewRecipient]) -> CommandFailure {
        let chains = Set(recipients.map(\.chain.description)).sorted().joined(separator: " or ")
        return .failed(
            "The rule \(names(of: [place])) doesn't apply to \(chains). Choose a different rule with --rule.")
    }

    private func notes(on chain: ChainWord, beside chosen: [Int]) -> [String] {
        let others = before.rules.indices.filter { !chosen.contains($0) && before.rules[$0].isFor(chain) }
        let open = openRules(on: chain.network).filter { others.contains($0) }
        let holding = others.filter(before.holdsItsRecipients)
        var notes: [String] = []
        if !open.isEmpty {
            notes.append(
                "Note: ANYONE can still be paid without approvals, under \(names(of: open)). "
                    + "To pay only listed recipients, run the command again with --only.")
        }
        if !holding.isEmpty {
            notes.append(
                "Note: No one was added to \(names(of: holding)), whose recipients always wait for approval. "
                    + "If that is what you want, add --rule NAME.")
        }
        return notes
    }

    /// Gives each address its name, unless the document has done so.
    private mutating func addEntries(of recipients: [NewRecipient]) {
        var unwritten = Dictionary(grouping: recipients, by: \.entry.key)
        var entries: [JSONValue] = []
        for new in recipients {
            guard let chains = unwritten.removeValue(forKey: new.entry.key)?.map(\.chain) else { continue }
            let (name, (address, memo)) = (new.entry.name, new.written)
            guard let earlier = new.earlier else {
                entries.append(.address(address, named: name, memo: memo, on: new.chain, and: chains))
                continue
            }
            for identifier in Set(chains.compactMap(\.chainID)).sorted() where !earlier.isOn(identifier) {
                extend(name, to: ChainWord(new.chain.network, chainID: identifier))
            }
        }
        text.append(contentsOf: entries, to: "addresses")
    }

    func requireRule(for chain: ChainWord) throws(CommandFailure) {
        guard !before.rules.contains(where: { $0.isFor(chain) }) else { return }
        throw .failed(
            "No rule applies to \(chain). Nothing was written.",
            hint: "Check the chain. To pay on a new one, run renclave rules add limit first.")
    }

    /// Adds a chain to a name that so far applies only on others.
    mutating func extend(_ name: String, to chain: ChainWord) {
        let place = before.names.addresses.firstIndex { $0.name == name && $0.network == chain.network.name }
        guard let place, let identifier = chain.evmID, !before.names.addresses[place].isOn(chain.chainID) else {
            return
        }
        text.append(identifier, to: "chain_ids", in: ["addresses", .element(place)])
        remarks.append(
            "Warning: \(name.quoted) was added for another chain, and can now be paid on \(chain) too. Confirm that "
                + "the recipient has this address there: a Safe or an exchange's address may exist on only one chain.")
    }

    /// The rules that pay anyone without approvals.
    func openRules(on network: Network) -> [Int] {
        before.rules.indices.filter { place in
            let rule = before.rules[place]
            return rule.paysReceivers(on: network) && rule.approvals == 0 && rule.receivers.payees == nil
        }
    }

    private func payee(at address: String, given: Network?) throws(CommandFailure) -> (Network, Payee) {
        let used = Network.all.filter { network in before.rules.contains { $0.kind.network == network } }
        let candidates = given.map { [$0] } ?? used
        let fitting = candidates.compactMap { network in
            network.payee(address, mayBeOfOtherChain: given != nil).map { (network, $0) }
        }
        if fitting.count == 1 { return fitting[0] }
        if given == nil, let other = Network.all.first(where: { !used.contains($0) && $0.address(address) != nil }) {
            throw .failed(
                "The address isn't valid on any chain in these rules, but it is valid on \(other.name).",
                hint: "If that is its chain, add --chain \(other.name).")
        }
        if candidates.count == 1 {
            _ = try CommandFailure.explaining { try candidates[0].readAddress(address) }
        }
        throw .failed(
            "The address is valid on \(fitting.isEmpty ? "none" : "several") of the chains in these rules.",
            hint: "\(fitting.isEmpty ? "Check it for typos, or specify" : "Specify") its chain with --chain.")
    }
}

extension Network {
    /// nil unless the text is an address on this network.
    func address(_ text: String) -> Address? { try? readAddress(text) }

    /// Reads what identifies a token. On some networks that is a type or a denom, not an address.
    func readToken(_ text: String) throws -> Address { try ChainAddresses().token(in: Self.node(text), on: self) }

    /// An address in any form that rules take for a receiver, such as an X-address with its tag.
    func payee(_ text: String, mayBeOfOtherChain: Bool) -> Payee? {
        try? ChainAddresses().payee(in: Self.node(text), on: self, mayBeOfOtherChain: mayBeOfOtherChain)
    }

    fileprivate func readAddress(_ text: String) throws -> Address {
        try ChainAddresses().address(in: Self.node(text), on: self)
    }

    private static func node(_ address: String) throws -> JSONNode {
        try JSONNode(parsing: JSONValue.string(address).compact(), name: "address")
    }
}

extension JSONValue {
    /// An entry of `addresses`.
    ///
    /// - Parameter others: more chains for the name. They only matter if `chain` is one EVM chain.
    static func address(
        _ address: String, named name: String, memo: String? = nil, on chain: ChainWord, and others: [ChainWord] = []
    ) -> JSONValue {
        let more = Set(others.compactMap(\.chainID)).filter { $0 != chain.chainID }.sorted().map(\.inRules)
        return .fields([
            "name": .string(name), "chain": .string(chain.network.name),
            "chain_ids": chain.evmID.map { .array([$0] + more) }, "address": .string(address),
            "memo": memo.map(JSONValue.string),
        ])
    }
}

extension ChainWord {
    /// As the rules write it; nil unless this is one EVM chain.
    fileprivate var evmID: JSONValue? { network == .ethereum ? chainID?.inRules : nil }
}
