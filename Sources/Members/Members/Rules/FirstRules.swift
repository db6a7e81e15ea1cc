// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Networks
package import Quorum
package import Session
package import TextFormats

/// The document that `renclave rules new` writes.
package struct FirstRules {
    /// A test network, so that a document that no one has edited moves no real money.
    package static let sepolia: UInt64 = 11_155_111
    /// Ethereum.
    package static var usualNetwork: Network { Network.all.filter(\.family.hasManyCoins)[0] }

    /// For how many days new rules are valid.
    package static let days = 90
    static let format = "renclave/rules/v1"

    package let text: String

    /// - Parameters:
    ///   - caller: the entry for `callers`.
    ///   - coin: its symbol; nil for that of the network.
    package init(
        for manifest: CheckedManifest, caller: JSONValue, name: String, on network: Network, chainID: ChainID?,
        coin: String?, in session: any ToolSession
    ) throws(CommandFailure) {
        if let chainID, !network.hasCoin(on: chainID) { throw .unknownCoin(of: chainID) }
        let hasManyCoins = network.family.hasManyCoins
        let chain = (chainID ?? .number(Amount(Self.sepolia))).inRules.line
        let symbol = coin ?? network.coin.symbol
        let subjects =
            #""callers": ["\#(name)"], "seed_types": ["hot"], "chain": "\#(network.name)""#
            + (hasManyCoins || chainID != nil ? #", "chain_ids": [\#(chain)]"# : "")
        let coin = hasManyCoins ? #"{"symbol": "\#(symbol)", "chain": "\#(network.name)", "chain_id": \#(chain)}"# : ""
        let (value, fee) = Self.limits(on: network)
        let small = #""max_value": "\#(value) \#(symbol)", "max_fee": "\#(fee) \#(symbol)""#
        text = """
            {
            \(try Self.opening(for: manifest, in: session))
              "callers": [\(caller.line)],
              "assets": [\(coin)],
              "addresses": [],
              "rules": [
                {"name": "small payments", \(subjects),
                 \(small)},
                \(Self.lastRule(subjects, on: network, for: manifest))
              ]
            }

            """
    }

    /// The lines before `callers`.
    package static func opening(
        for manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        let fingerprint = manifest.quorumKey.fingerprint
        return """
              "format": "\(format)",
              "quorum_key": "\(Hex.encode(fingerprint))",
              "namespace": \(JSONValue.string(manifest.manifest.namespace.name).line),
              "version": \(try RulesMemory(quorumKey: fingerprint, in: session).nextVersion()),
              "valid_until": "\(day(after: days, in: session))",
            """
    }

    /// A day such as `2027-06-30`, this many days from now.
    package static func day(after days: Int, in session: any ToolSession) -> String {
        String(Moment(milliseconds: session.clock().milliseconds + Int64(days) * 86_400_000).text.prefix(10))
    }

    /// The rule by which members approve all else.
    package static func lastRule(_ subjects: String, on network: Network, for manifest: CheckedManifest) -> String {
        """
        {"name": "anything else", \(subjects),
             "allows": \(anyTransaction(on: network).spaced), "approvals": \(manifest.manifestSet.threshold)}
        """
    }

    /// The value of `allows` in that rule.
    package static func anyTransaction(on network: Network) -> JSONValue {
        .array((network.family.readsDeployments ? ["unread", "deploy"] : ["unread"]).map(JSONValue.string))
    }

    /// Amounts for small payments, and a fee that a usual transaction stays below.
    package static func limits(on network: Network) -> (value: String, fee: String) {
        switch network.family {
        case .evm: ("0.1", "0.01")
        case .solana: ("1", "0.01")
        case .bitcoin(let format): format.witnessPrefix == nil ? ("1000", "5") : ("0.005", "0.0002")
        case .tron: ("500", "5")
        case .cosmos, .aptos, .sui: ("10", "0.1")
        case .xrp, .stellar: ("100", "0.1")
        }
    }
}

extension Network {
    /// False for Noble and the other chains that `cosmos` stands for: all their assets are tokens, also for fees.
    package func hasCoin(on chain: ChainID) -> Bool { !family.admitsOtherPrefixes(onChain: chain.description) }
}

extension CommandFailure {
    /// Rules in the network's coin would pay nothing on this chain.
    package static func unknownCoin(of chain: ChainID) -> Self {
        .misuse(
            "renclave doesn't know the native coin of the chain \(chain).",
            hint: "Specify the asset with --daily, --token, --contract and --decimals, or follow the example in "
                + "docs/reference/cosmos.md.")
    }
}

extension ChainID {
    /// As a document of rules has it, where a number has at most 64 bits.
    package var inRules: JSONValue {
        guard let number else { return .string(description) }
        return .number(number.low)
    }
}
