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

    /// - Parameter entry: the caller's entry for `callers`.
    static func text(
        for manifest: CheckedManifest, caller entry: JSONValue, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        let chain = #""chain": "ethereum", "chain_id": \#(SandboxNetwork.chainID)"#
        let addresses = SandboxRecipient.allCases.map {
            #"{"name": "\#($0.rawValue)", "chain": "ethereum", "address": "\#($0.address)"}"#
        }
        let subjects = #""callers": ["\#(caller)"], "chain": "ethereum", "chain_ids": [\#(SandboxNetwork.chainID)]"#
        let fromWallet = #"\#(subjects), "wallets": ["\#(wallet)"]"#
        let transfer = #""contract": "USDC", "method": "transfer(address,uint256)", "max_fee": "\#(maximumFee)""#
        let approved = #""approvals": \#(manifest.manifestSet.threshold), "budgets": ["ceiling USDC", "fees"]"#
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
                {"name": "sweeps", "limit": "\(balance) USDC", "window": "24h"},
                {"name": "fees", "limit": "50 ETH", "window": "24h"}
              ],
              "rules": [
                {"name": "sweeps", \(subjects), "seed_types": ["deposit"],
                 \(transfer),
                 "to_wallets": ["\(wallet)"], "also": ["cancel"], "budgets": ["sweeps", "fees"]},
                {"name": "gas for sweeps", \(fromWallet),
                 "max_value": "\(maximumFee)", "max_fee": "\(maximumFee)",
                 "to_seed_types": ["deposit"], "also": ["cancel"], "budgets": ["fees"]},
                {"name": "needs approval", \(fromWallet),
                 \(transfer),
                 "to": ["\(SandboxRecipient.needsApproval.rawValue)"], \(approved)},
                {"name": "daily payments", \(fromWallet),
                 \(transfer),
                 "also": ["cancel"], "budgets": ["daily USDC", "fees"]},
                {"name": "approved payments", \(fromWallet),
                 \(transfer),
                 \(approved)}
              ]
            }

            """
    }
}
