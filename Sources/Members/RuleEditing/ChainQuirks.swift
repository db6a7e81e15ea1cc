// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Session
import TextFormats

// Chains on which rules that look right would make transactions fail. The enclave still loads such rules.

extension DailyRules {
    /// Arc and its test network. The coin and this token are one balance, from which a fee is taken first.
    private static let arc: [ChainID?] = [5042, 5_042_002].map { .number(Amount($0)) }
    private static let usdcOnArc = Hex.decode("3600000000000000000000000000000000000000")
    /// Tempo and its test network, Moderato.
    private static let tempo: [ChainID?] = [4217, 42431].map { .number(Amount($0)) }

    func requirePayableToken() throws(CommandFailure) {
        guard terms.network == .ethereum, Self.arc.contains(terms.chainID), let token,
            tokenAddress?.bytes == Self.usdcOnArc
        else { return }
        throw .failed(
            "On Arc, \(token.symbol) is the chain's coin and pays the fees, so transfers of its token can fail.",
            hint: "Use --coin USDC, and leave out --token, --contract and --decimals.")
    }

    func requireSweepableChain() throws(CommandFailure) {
        guard terms.network == .ethereum, Self.tempo.contains(terms.chainID) else { return }
        throw .failed(
            "Tempo has no coin, so a sweep can't fund a deposit's fee, or leave room for it.",
            hint: "Let customers pay a named wallet instead. To pay from that, use renclave rules add limit.")
    }
}
