// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import PaymentEngine

/// What the signer inside `renclave sweep` signs, and which of its addresses skip the audit log.
///
/// Each deposit address is a new sender, which must not read the whole log. That is safe because it signs only its
/// sweeps, and a repeated sweep only moves money between the quorum's own wallets. A named wallet is never exempt.
struct SweepScope: Sendable {
    let symbol: String
    /// The derived wallets that have a name in the rules. One of them can be among the deposits.
    let namedWallets: [WalletOrigin]
    /// Exempt addresses have their own follower, so they share no bookmark and no confirmation with named wallets.
    let depositReadings: LogReadings

    /// How the IDs of a deposit's moves and top-ups begin.
    static func idPrefix(for deposit: Address, of symbol: String, on chain: ChainName) -> String {
        "sweep:\(chain.word):\(symbol):\(deposit):"
    }

    func isExempt(_ payer: Payer) -> Bool {
        guard payer.isSwept, let origin = payer.wallet.origin else { return false }
        return !namedWallets.contains(origin)
    }

    /// A deposit wallet signs its own moves, and the gas wallet the top-ups of all deposits.
    func restrict(_ settings: inout EngineSettings, of payer: Payer, among payers: [Payer], on chain: ChainName) {
        let deposits = payer.isSwept ? [payer] : payers.filter(\.isSwept)
        settings.ownIDPrefixes = deposits.map { Self.idPrefix(for: $0.address, of: symbol, on: chain) }
        settings.namesPosition = !isExempt(payer)
    }
}

extension Payer {
    /// In a sweep's signer, only the gas wallet is given by its name.
    var isSwept: Bool { wallet.name == nil }
}
