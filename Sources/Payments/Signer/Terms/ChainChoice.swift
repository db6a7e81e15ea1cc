// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import SignerAPI
import TextFormats

/// Finds the chain of a payment among the signer's. It never guesses: the payment's chain, sender, recipient and
/// symbol must leave exactly one.
struct ChainChoice: Sendable {
    /// One of the signer's chains.
    struct Option: Sendable {
        let network: Network
        let payers: [Payer]
        /// A failure while its node hasn't told which chain it is on.
        let names: Result<ChainNames, SignerError>
    }

    /// The chain by its place among the options, with the address that pays.
    typealias Chosen = (place: Int, payer: Payer, names: ChainNames)

    let options: [Option]
    let names: Names

    /// - Parameter sender: the field `from`; nil for the chain's first address.
    func choose(for payment: WrittenPayment, from sender: JSONNode?) throws -> Chosen {
        var places = try payment.chain.map { [try place(ofChain: $0)] } ?? Array(options.indices)
        if let sender { places = narrowed(places) { (try? options[$0].network.address(in: sender)) != nil } }
        let networks = try networks(ofRecipient: payment.to)
        if !networks.isEmpty {
            let fitting = places.filter { networks.contains(options[$0].network) }
            guard !fitting.isEmpty else { throw otherNetwork(networks[0], of: payment, instead: places) }
            places = fitting
        }
        if places.count > 1, let symbol = payment.symbol {
            let fitting = try places.filter { try options[$0].names.get().has(symbol: symbol) }
            // The first chain then explains what is wrong with the payment.
            places = fitting.isEmpty || networks.isEmpty ? [fitting.first ?? places[0]] : fitting
        }
        if places.count > 1 {
            let fitting = places.filter {
                (try? options[$0].names.get())?.recipients.isForOtherChains(payment.to) != true
            }
            places = fitting.isEmpty ? [places[0]] : fitting
        }
        guard places.count == 1 || payment.symbol == nil else { throw try question(among: places) }
        let option = options[places[0]]
        return (places[0], try payer(sender, of: option), try option.names.get())
    }

    /// For a list without a valid row.
    func defaultChoice(from sender: JSONNode?) throws -> Chosen {
        let place = options.indices.first { place in
            sender.flatMap { try? options[place].network.address(in: $0) } != nil
        }
        let option = options[place ?? 0]
        return (place ?? 0, try payer(sender, of: option), try option.names.get())
    }

    private func narrowed(_ places: [Int], by isKept: (Int) -> Bool) -> [Int] {
        places.contains(where: isKept) ? places.filter(isKept) : places
    }

    private func place(ofChain node: JSONNode) throws -> Int {
        let text = try node.string()
        guard let chain = ChainName(text) else {
            if let network = Network(named: text.lowercased()) { throw Self.signOnly(network, field: node.path) }
            throw node.refusal(.outOfRange, "is not a known chain", hint: "the signer has nodes for \(served)")
        }
        for (place, option) in options.enumerated() where option.network == chain.network {
            if try option.names.get().chain == chain { return place }
        }
        throw node.refusal(
            .outOfRange, "is \(chain), but the signer has no node for it",
            hint: "the signer has nodes for \(served); add one with --node \(chain.word)=URL")
    }

    private func payer(_ sender: JSONNode?, of option: Option) throws -> Payer {
        guard let sender else { return option.payers[0] }
        let address = try option.network.address(in: sender)
        guard let payer = option.payers.first(where: { $0.address == address }) else {
            throw SignerError.noKey(for: address.description)
        }
        return payer
    }

    /// The networks that have this name in the rules, or else those that it is an address on. The signer's come first.
    private func networks(ofRecipient node: JSONNode) throws -> [Network] {
        let text = try node.string()
        let named = names.addresses.filter { $0.name == text }.compactMap { Network(named: $0.network) }
        guard named.isEmpty else { return named }
        if text.hasPrefix("41"), Hex.decode(text)?.count == 21 {
            throw node.refusal(
                .outOfRange, "is a Tron address in hexadecimal form, which has no checksum",
                hint: "use the form that starts with T")
        }
        // The long addresses of Aptos and Sui begin with 0x too.
        let paying = Network.all.filter { $0.mayHaveAddress(text) && ($0 != .ethereum || text.count <= 42) }
        if paying.contains(where: { (try? $0.address(in: node)) != nil }) { return paying }
        let others = Network.all.filter { !$0.hasPayments && text.count > 24 && (try? $0.address(in: node)) != nil }
        return others.isEmpty || text.hasPrefix("0x") ? paying : others
    }

    // MARK: Errors

    private var served: String {
        options.map { (try? $0.names.get().chain.word) ?? "an EVM chain" }.joined(separator: ", ")
    }

    private func question(among places: [Int]) throws -> RequestError {
        let chains = try places.map { try options[$0].names.get().chain }
        return RequestError(
            .missingField, field: "chain",
            message:
                "This payment matches more than one chain: \(chains.map(\.description).joined(separator: " and ")).",
            hint: "specify the chain in the chain field, or with an option such as --chain \(chains[0].word)")
    }

    private func otherNetwork(_ network: Network, of payment: WrittenPayment, instead places: [Int]) -> RequestError {
        guard network.hasPayments else { return Self.signOnly(network, field: payment.to.path) }
        let place = network == .ethereum ? "an EVM chain" : ChainName(network.name)?.description ?? network.name
        guard options.contains(where: { $0.network == network }) else {
            return payment.to.refusal(
                .outOfRange, "is on \(place), but the signer has no node for that chain",
                hint: "start the signer with --node \(network == .ethereum ? "CHAIN" : network.name)=URL")
        }
        let chosen = (try? options[places[0]].names.get().chain.description) ?? "an EVM chain"
        return payment.to.refusal(.outOfRange, "is on \(place), but the payment is for \(chosen)")
    }

    private static func signOnly(_ network: Network, field: String) -> RequestError {
        RequestError(
            .notSupported, field: field,
            message:
                "The signer can make payments on EVM chains, Solana and Tron. For \(network.name), it can only sign.",
            hint: "build the transaction yourself, and sign it with renclave wallet sign --chain \(network.name)")
    }
}
