// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks
package import Quorum
package import TextFormats

/// The document that `renclave rules new` writes.
package struct FirstRules {
    /// A test network, so that a document that no one has edited moves no real money.
    package static let sepolia: UInt64 = 11_155_111
    /// Ethereum.
    package static var usualNetwork: Network { Network.all.filter(\.family.hasManyCoins)[0] }

    package let text: String

    /// - Parameter caller: the entry for `callers`.
    package init(
        for manifest: CheckedManifest, caller: JSONValue, name: String, on network: Network, chainID: UInt64?,
        in session: CommandSession
    ) {
        let fingerprint = manifest.quorumKey.fingerprint
        let end = Moment(milliseconds: session.clock().milliseconds + 90 * 86_400_000).text.prefix(10)
        let chain = chainID ?? Self.sepolia
        let hasManyCoins = network.family.hasManyCoins
        let symbol = network.coin.symbol
        let subjects =
            #""callers": ["\#(name)"], "seed_types": ["hot"], "chain": "\#(network.name)""#
            + (hasManyCoins ? #", "chain_ids": [\#(chain)]"# : "")
        let coin = hasManyCoins ? #"{"symbol": "\#(symbol)", "chain": "\#(network.name)", "chain_id": \#(chain)}"# : ""
        let (value, fee) = Self.limits(on: network)
        let small = #""max_value": "\#(value) \#(symbol)", "max_fee": "\#(fee) \#(symbol)""#
        let rest = network.family.readsDeployments ? #""allows": ["unread", "deploy"]"# : #""allows": ["unread"]"#
        text = """
            {
              "format": "renclave/rules/v1",
              "quorum_key": "\(Hex.encode(fingerprint))",
              "namespace": \(JSONValue.string(manifest.manifest.namespace.name).line),
              "version": \(RulesMemory(quorumKey: fingerprint, in: session).nextVersion(in: session)),
              "valid_until": "\(end)",
              "callers": [\(caller.line)],
              "assets": [\(coin)],
              "addresses": [],
              "rules": [
                {"name": "small payments", \(subjects),
                 \(small)},
                {"name": "anything else", \(subjects),
                 \(rest), "approvals": \(manifest.manifestSet.threshold)}
              ]
            }

            """
    }

    /// Amounts for small payments, and a fee that a usual transaction stays below.
    private static func limits(on network: Network) -> (value: String, fee: String) {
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
