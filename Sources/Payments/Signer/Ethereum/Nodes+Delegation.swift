// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

extension Nodes {
    /// nil if the address has no code. An address with a key can get code only by a delegation (EIP-7702).
    func warning(ofDelegated address: Address) async -> String? {
        do {
            let account = try EthereumAddress(address.bytes)
            let code = try await withFailover { node throws(SignerError) in
                try await node.code(of: account, at: .latest)
            }
            guard code != "0x" else { return nil }
            // The code is 0xef0100 and the contract's address.
            let contract = (try? EthereumAddress(Array(Hex.decode(code)?.suffix(20) ?? [])))?.description
            return "\(address) is delegated to \(contract ?? "a contract") (EIP-7702), whose code can move its money "
                + "outside the rules. Revoke the delegation in your old wallet app, or move the money to a new wallet."
        } catch {
            return "The node didn't tell whether \(address) is delegated to a contract (EIP-7702)."
        }
    }
}
