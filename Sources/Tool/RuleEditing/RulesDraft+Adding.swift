// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import Intent
import Members
import Networks
import Quorum
package import RuleAnalysis
import Rules
package import Session
package import TextFormats

// MARK: Receivers

extension RulesDraft {
    /// Names an address, and lists it in rules.
    ///
    /// - Parameters:
    ///   - given: nil for the chain in the address's prefix, or else the only network of the rules with such addresses.
    ///   - closesOpenRules: whether rules that pay anyone without approvals, or up to a ceiling, get a list too.
    package mutating func addReceiver(
        _ name: String, address: String, memo: String?, on given: ChainWord?, to choice: Choice, closesOpenRules: Bool
    ) throws(CommandFailure) {
        let (name, pasted) = (name.trimmed, try PastedAddress(address, on: given))
        let network = try self.network(of: pasted.text, given: pasted.chain?.network)
        let chain = pasted.chain ?? ChainWord(network)
        if chain.chainID != nil, choice == .fitting { try requireRule(for: chain) }
        try addEntry(of: name, address: pasted.text, memo: memo, on: chain)
        let earlier = before.names.addresses.first { $0.name == name && $0.network == network.name }
        // Without a chain, a name that already has chains keeps to them.
        let chains =
            chain.chainID == nil ? earlier?.chainIDs?.map { ChainWord(network, chainID: $0) } ?? [chain] : [chain]
        let ceilings = before.ceilings.map(\.name)
        let chosen = try places(choice) { rule in
            // A rule for sweeps must not begin to pay customers' deposits to a supplier.
            guard chains.contains(where: rule.isFor), rule.paysReceivers(on: network), rule.receivers.payees != []
            else { return false }
            return rule.receivers.payees != nil
                || closesOpenRules && (rule.approvals == 0 || ceilings.contains(rule.name))
        }
        try requireAlike(chosen.filter { before.rules[$0].receivers.payees != nil }, in: ["to"], choice)
        if let other = chosen.first(where: { !before.rules[$0].isFor(chain) }) {
            throw .failed(
                "The rule \(names(of: [other])) doesn't apply to \(chain). Choose a different rule with --rule.")
        }
        add(name, to: "to", of: chosen)
        let wider = chosen.filter { chain.chainID != nil && before.rules[$0].chainIDs.identifiers?.count ?? 1 > 1 }
        if !wider.isEmpty {
            remarks.append(
                "Warning: The enclave now also permits this address on the other chains covered by \(names(of: wider))."
            )
        }
        let open = openRules(on: network).filter { !chosen.contains($0) && before.rules[$0].isFor(chain) }
        guard !open.isEmpty else { return }
        remarks.append(
            "Note: ANYONE can still be paid without approvals, under \(names(of: open)). "
                + "To pay only listed recipients, run the command again with --only.")
    }

    func requireRule(for chain: ChainWord) throws(CommandFailure) {
        guard !before.rules.contains(where: { $0.isFor(chain) }) else { return }
        throw .failed(
            "No rule applies to \(chain). Nothing was written.",
            hint: "Check the chain. To pay on a new one, run renclave rules add limit first.")
    }

    /// Gives an address its name, unless the document has done so.
    private mutating func addEntry(
        of name: String, address: String, memo: String?, on chain: ChainWord
    ) throws(CommandFailure) {
        let network = chain.network
        let payee = network.payee(address, mayBeOfOtherChain: true)
        if let payee, let pitfall = before.pitfall(ofRecipient: payee.address, on: network) { throw pitfall.objection }
        if let known = before.names.addresses.first(where: { $0.name == name && $0.network == network.name }) {
            guard known.address == payee?.address, known.memo == memo.map({ Array($0.utf8) }) ?? payee?.memo else {
                throw .failed(
                    "The name \(name.quoted) already refers to \(Payee(known.address, memo: known.memo)).",
                    hint: "Choose another name, or remove that recipient.")
            }
            extend(name, to: chain)
        } else {
            text.append(.address(address, named: name, memo: memo, on: chain), to: "addresses")
        }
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

    private func network(of address: String, given: Network?) throws(CommandFailure) -> Network {
        let used = Network.all.filter { network in before.rules.contains { $0.kind.network == network } }
        let candidates = given.map { [$0] } ?? used
        let fitting = candidates.filter { $0.payee(address, mayBeOfOtherChain: given != nil) != nil }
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
            hint: "Specify its chain with --chain.")
    }
}

extension Network {
    /// nil unless the text is an address on this network.
    func address(_ text: String) -> Address? { try? readAddress(text) }

    /// The same in any form that rules take for a receiver, such as an X-address with its tag.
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
    static func address(_ address: String, named name: String, memo: String? = nil, on chain: ChainWord) -> JSONValue {
        .fields([
            "name": .string(name), "chain": .string(chain.network.name), "chain_ids": chain.evmID.map { .array([$0]) },
            "address": .string(address),
            "memo": memo.map(JSONValue.string),
        ])
    }
}

extension ChainWord {
    /// As the rules write it; nil unless this is one EVM chain.
    fileprivate var evmID: JSONValue? { network == .ethereum ? chainID?.inRules : nil }
}

// MARK: Callers

extension RulesDraft {
    /// Lets a caller use rules. Those for exports and for own wallets must be named.
    ///
    /// - Parameter entry: for `callers`; nil if the document has it.
    package mutating func addCaller(_ name: String, entry: JSONValue?, to choice: Choice) throws(CommandFailure) {
        if let entry { text.append(entry, to: "callers") }
        let chosen = try places(choice) { !$0.kind.allowed.contains(.export) && $0.receivers.payees != [] }
        try requireAlike(chosen, in: ["callers"], choice)
        add(name, to: "callers", of: chosen)
    }
}

// MARK: Wallets

extension RulesDraft {
    /// Names a wallet, and lists it in rules. One that a rule already covers gets no more, unless rules are named.
    package mutating func addWallet(_ wallet: Names.KnownWallet, to choice: Choice) throws(CommandFailure) {
        try addEntry(of: wallet)
        let covering = try places(.fitting) { $0.covers(wallet) }
        guard choice != .fitting || covering.isEmpty else {
            return remarks.append(
                "Note: The wallet is already covered by \(names(of: covering)). To add it to other rules, use --rule.")
        }
        let chosen = try places(choice) { rule in
            let signsForChain = wallet.onlyNetwork == nil || wallet.onlyNetwork == rule.kind.network
            guard rule.receivers.payees != [] else { return false }
            return signsForChain && !rule.kind.allowed.contains(.export) && rule.descriptor.wallet == nil
        }
        try requireAlike(chosen, in: ["wallets", "seed_types"], choice)
        if chosen.isEmpty, covering.isEmpty {
            remarks.append(
                "Note: No rule lets this wallet sign yet. To add one: "
                    + "renclave rules add limit --wallet \(wallet.name) --chain CHAIN --daily AMOUNT")
        }
        add(wallet.name, to: "wallets", of: chosen)
    }

    /// Gives a wallet its name, unless the document has done so.
    mutating func addEntry(of wallet: Names.KnownWallet) throws(CommandFailure) {
        if let known = before.names.wallet(named: wallet.name) {
            guard wallet.isSameWallet(as: known) else {
                throw .failed(
                    "A different wallet is already named \(wallet.name.quoted).", hint: "Choose a name with --name.")
            }
        } else {
            text.append(wallet.json, to: "wallets")
        }
    }
}
