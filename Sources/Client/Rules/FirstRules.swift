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
    package static var usualNetwork: Network { Network.all.filter(\.family.hasChainIDs)[0] }

    package let text: String

    /// - Parameter caller: the entry for `callers`.
    package init(
        for manifest: CheckedManifest, caller: JSONValue, name: String, on network: Network, chainID: UInt64?,
        in session: CommandSession
    ) {
        let fingerprint = manifest.quorumKey.fingerprint
        let end = Moment(milliseconds: session.clock().milliseconds + 90 * 86_400_000).text.prefix(10)
        let chain = chainID ?? Self.sepolia
        let hasChainIDs = network.family.hasChainIDs
        let symbol = network.coin.symbol
        let subjects =
            #""callers": ["\#(name)"], "seed_types": ["hot"], "chain": "\#(network.name)""#
            + (hasChainIDs ? #", "chain_ids": [\#(chain)]"# : "")
        let coin = hasChainIDs ? #"{"symbol": "\#(symbol)", "chain": "\#(network.name)", "chain_id": \#(chain)}"# : ""
        let (small, rest) = Self.conditions(on: network)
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

    private static func conditions(on network: Network) -> (small: String, rest: String) {
        let symbol = network.coin.symbol
        let also = #""also": [\#(network.family.features.map { "\"\($0.rawValue)\"" }.joined(separator: ", "))]"#
        switch network.family.tokens {
        case .byMethod:
            return (
                #""max_value": "0.1 \#(symbol)", "max_fee": "0.01 \#(symbol)""#,
                #""allows": ["transaction", "deploy"], "method": "*", \#(also)"#
            )
        case .byInstruction:
            return (#""max_value": "1 \#(symbol)", "max_fee": "0.01 \#(symbol)""#, #""programs": ["*"], \#(also)"#)
        case .unknown: return (#""max_value": "0.005 \#(symbol)", "max_fee": "0.0002 \#(symbol)""#, also)
        }
    }
}
