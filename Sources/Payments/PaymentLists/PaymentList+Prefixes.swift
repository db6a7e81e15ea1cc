// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Networks
import QuotedText
import RuleAnalysis
import Tables

extension PaymentList.Row {
    /// Turns the prefix in an address such as `base:0x…` (EIP-3770) into the row's chain.
    mutating func readChainPrefixes() throws(PaymentList.Fault) {
        to = try withoutPrefix(to)
        if let written = sender { sender = try withoutPrefix(written) }
        if let written = token { token = try withoutPrefix(written) }
    }

    private mutating func withoutPrefix(_ text: String) throws(PaymentList.Fault) -> String {
        guard let colon = text.lastIndex(of: ":") else { return text }
        let (prefix, address) = (String(text[..<colon]).trimmed, String(text[colon...].dropFirst()).trimmed)
        // A name in the rules can have a colon too.
        guard address.isShapedLikeEVMAddress else { return text }
        // In a wallet's link, `ethereum:` stands for any EVM chain. Reading it as mainnet refuses the others.
        guard let word = ChainWord(prefix: prefix), word.network == .ethereum,
            let chain = ChainName(word.chainID?.description ?? word.network.name)
        else {
            throw PaymentList.Fault(
                row: number,
                "The address prefix \(prefix.shown) isn't a known EVM chain. Replace it with the chain's ID.")
        }
        if let network, ChainName(network) != chain {
            throw PaymentList.Fault(
                row: number,
                "The address prefix \(prefix.shown) means \(chain), but this row is for the chain \(network.shown). "
                    + "A Safe may exist on only one chain, so check which is right.")
        }
        network = chain.word
        return address
    }
}
