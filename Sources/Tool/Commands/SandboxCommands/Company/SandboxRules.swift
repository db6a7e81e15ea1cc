// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Members
import Quorum
import SandboxChain
import Session
import TextFormats

/// The rules with which a sandbox starts.
enum SandboxRules {
    static let caller = "payouts"
    static let wallet = "hot"
    /// In whole USDC. The balance exceeds both limits, so that it's the rules that refuse a large payment.
    static let dailyLimit = "20000"
    static let ceiling = "200000"
    static let balance = "1000000"
    static let maximumFee = "0.01 ETH"
    /// In whole USDC.
    static let minimumDeposit = "1"
    /// The options with which the signer watches the wallets of the rule for sweeps. No deposit starts as held.
    static let depositOptions = [
        "--deposits-since", "2000-01-01", "--min-deposit", "\(minimumDeposit) USDC", "--sweep-at", "10 USDC",
    ]

    private static let fee = #""max_fee": "\#(maximumFee)""#
    private static let transfer = #""contract": "USDC", "method": "transfer(address,uint256)", \#(fee)"#
    private static let cancel = #""also": ["cancel"]"#

    /// - Parameter entry: the caller's entry for `callers`.
    static func text(
        for manifest: CheckedManifest, caller entry: JSONValue, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        let chain = #""chain": "ethereum", "chain_id": \#(SandboxNetwork.chainID)"#
        let addresses = SandboxRecipient.allCases.map {
            #"{"name": "\#($0.rawValue)", "chain": "ethereum", "address": "\#($0.address)"}"#
        }
        let approvals = manifest.manifestSet.threshold
        let rules = sweepRules + paymentRules("USDC", transfer, approvals) + paymentRules("ETH", fee, approvals)
        return """
            {
            \(try FirstRules.opening(for: manifest, in: session))
              "callers": [\(entry.line)],
              "assets": [
                {"symbol": "ETH", \(chain)},
                {"symbol": "USDC", \(chain), "contract": "\(SandboxNetwork.usdc)", "decimals": 6}
              ],
              "addresses": [
                \(addresses.joined(separator: ",\n    "))
              ],
              "wallets": [{"name": "\(wallet)", "seed_type": "\(wallet)", "seed_data": "1"}],
              "budgets": [
                {"name": "daily USDC", "limit": "\(dailyLimit) USDC", "window": "24h"},
                {"name": "ceiling USDC", "limit": "\(ceiling) USDC", "window": "24h"},
                {"name": "daily ETH", "limit": "5 ETH", "window": "24h"},
                {"name": "ceiling ETH", "limit": "20 ETH", "window": "24h"},
                {"name": "sweeps", "limit": "\(balance) USDC", "window": "24h"},
                {"name": "fees", "limit": "50 ETH", "window": "24h"}
              ],
              "rules": [
                \(rules.joined(separator: ",\n    "))
              ]
            }

            """
    }

    private static var sweepRules: [String] {
        [
            rule(
                "sweeps", from: #""seed_types": ["deposit"]"#, transfer,
                #""to_wallets": ["\#(wallet)"], \#(cancel), "budgets": ["sweeps", "fees"]"#),
            rule(
                "gas for sweeps", #""max_value": "\#(maximumFee)", \#(fee)"#,
                #""to_seed_types": ["deposit"], \#(cancel), "budgets": ["fees"]"#),
        ]
    }

    private static func paymentRules(_ symbol: String, _ asset: String, _ approvals: Int) -> [String] {
        // A coin's budget counts its own fees.
        let fees = symbol == "ETH" ? "" : #", "fees""#
        let approved = #""approvals": \#(approvals), "budgets": ["ceiling \#(symbol)"\#(fees)]"#
        return [
            rule(
                "\(symbol) that needs approval", asset,
                #""to": ["\#(SandboxRecipient.needsApproval.rawValue)"], \#(approved)"#),
            rule("daily \(symbol)", asset, #"\#(cancel), "budgets": ["daily \#(symbol)"\#(fees)]"#),
            rule("approved \(symbol)", asset, approved),
        ]
    }

    private static func rule(_ name: String, from: String = #""wallets": ["\#(wallet)"]"#, _ lines: String...) -> String
    {
        let chain = #""chain": "ethereum", "chain_ids": [\#(SandboxNetwork.chainID)]"#
        let first = #""name": "\#(name)", "callers": ["\#(caller)"], \#(from), \#(chain)"#
        return "{\(([first] + lines).joined(separator: ",\n     "))}"
    }
}
