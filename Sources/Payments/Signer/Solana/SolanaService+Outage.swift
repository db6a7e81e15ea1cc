// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import Primitives

// Only a node can tell whether a recipient is a wallet. While none responds, a payment is accepted on the assumption
// that it is. The journal marks its transfer, and every quote for it repeats the checks that were left out.

extension SolanaService {
    func assumedTransfer(for named: NamedTransfer, from payer: Payer) async throws -> SolanaTransfer? {
        try named.requireAmount(fitsBits: 64)
        let recipient = named.recipient.bytes
        var token: SolanaTransfer.Token?
        if let mint = named.asset.contract?.bytes {
            // An address without a key is as likely to be a token account as a vault.
            guard Ed25519.isPoint(recipient),
                let known = try await context.journal.read({ try $0.lastToken(like: named) }), known.mint == mint,
                let source = known.program.associatedAccount(of: payer.address.bytes, mint: mint),
                let destination = known.program.associatedAccount(of: recipient, mint: mint)
            else { return nil }
            token = SolanaTransfer.Token(
                mint: mint, decimals: UInt8(clamping: named.asset.decimals), program: known.program, source: source,
                destination: destination)
        }
        return SolanaTransfer(
            recipient: recipient, amount: named.amount.low, token: token,
            unchecked: named.isInRules ? .inRules : .notInRules)
    }

    func checkAssumptions(of order: Order<Family>, from payer: Payer, on chain: ChainName) async throws {
        let transfer = order.transfer
        guard let unchecked = transfer.unchecked else { return }
        let asset = Currency(
            symbol: order.summary.money?.symbol ?? "",
            decimals: transfer.token.map { Int($0.decimals) } ?? chain.network.coin.decimals,
            contract: transfer.token.map { chain.address($0.mint) })
        let named = NamedTransfer(
            chain: chain, recipient: chain.address(transfer.recipient), name: order.summary.name,
            amount: Amount(transfer.amount), asset: asset, isInRules: unchecked == .inRules)
        guard try await resolve([named], from: payer)[0].get().token != transfer.token else { return }
        throw RequestError(
            .outOfRange, field: "to",
            message: "This payment was accepted while the node was down, with the wrong token account for its "
                + "recipient. Once it's rejected, correct it under the same ID.")
    }
}

extension Records {
    /// An earlier payment tells which program a mint has. The search is bounded, because no index serves it.
    fileprivate func lastToken(like named: NamedTransfer) throws -> SolanaTransfer.Token? {
        let sql = """
            SELECT transfer FROM payments WHERE number > (SELECT max(number) FROM payments) - 50000
            AND account + 0 IN (SELECT number FROM accounts WHERE chain_id = ?) AND amount LIKE ?
            AND transfer IS NOT NULL ORDER BY number DESC LIMIT 1
            """
        guard let row = try database.run(sql, [named.chain.id, "% \(named.asset.symbol)"]).first else { return nil }
        return (try row["transfer"] as SolanaTransfer).token
    }
}
