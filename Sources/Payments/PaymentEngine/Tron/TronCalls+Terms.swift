// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import NodeCache
import SignerAPI
import TextFormats

/// The blocks from which a transaction is built.
struct TronAnchor: Sendable {
    let solid: TronBlock
    let head: TronBlock
}

/// What a payer has, with all transactions up to a block.
private struct TronFunds: Sendable {
    let block: Int64
    let account: TronAccount?
    let resources: TronResources
    /// Of the asset that is paid.
    let balance: Amount

    /// Twice what USDT to a new holder takes, in sun or in energy.
    var coversAnyFee: Bool { (account?.balance ?? 0) >= (resources.energy >= 270_000 ? 2_000_000 : 30_000_000) }
}

/// What paying one recipient would do.
private struct TronTrial: Sendable {
    let recipient: TronAccount?
    /// nil for TRX.
    let token: (held: Amount?, call: TronCallResult)?
}

extension TronCalls {
    /// It takes two trips to the node, because the payer's balances must be read after the newest block.
    func terms(for transfer: TronTransfer, from payer: [UInt8]) async throws(SignerError) -> TronChain.Terms {
        let ages = shared.beginQuote(of: payer)
        defer { shared.endQuote(of: payer) }
        let (chainAge, accountAge) = (ages.chain, ages.account)
        let ((funds, prices), trial) = try await both(
            { node throws(SignerError) -> (TronFunds, TronPrices) in
                let before = try await node.anchor(youngerThan: chainAge).head.number
                try await node.requireHistory()
                return try await node.both(
                    { node throws(SignerError) -> TronFunds in
                        try await node.funds(of: payer, for: transfer, after: before, youngerThan: accountAge)
                    },
                    // The chain's parameters change at most every six hours.
                    { node throws(SignerError) -> TronPrices in try await node.prices(youngerThan: chainAge * 12) })
            },
            { node throws(SignerError) -> TronTrial in try await node.trial(of: transfer, from: payer) })
        let token = trial.token.map {
            TronChain.TokenTerms(balance: funds.balance, isForNewHolder: $0.held == .zero, trial: $0.call)
        }
        let newest = try await anchor(youngerThan: SharedView.oldestAnchor)
        return TronChain.Terms(
            solid: newest.solid, head: newest.head, payer: funds.account, recipient: trial.recipient,
            resources: funds.resources, prices: prices, token: token, balancesBlock: funds.block)
    }

    /// nil if the contract tells none.
    func tokenBalance(
        of holder: [UInt8], in token: [UInt8], askedBy sender: [UInt8]
    ) async throws(SignerError) -> Amount? {
        try await call(token, data: TokenTransfer.balanceSelector + Amount(bytes: holder).word, from: sender).number
    }

    private func trial(of transfer: TronTransfer, from payer: [UInt8]) async throws(SignerError) -> TronTrial {
        guard let token = transfer.token else {
            return TronTrial(recipient: try await account(transfer.recipient), token: nil)
        }
        let (recipient, (held, call)) = try await both(
            { node throws(SignerError) -> TronAccount? in try await node.account(transfer.recipient) },
            { node throws(SignerError) -> (Amount?, TronCallResult) in
                try await node.both(
                    { node throws(SignerError) -> Amount? in
                        try await node.tokenBalance(of: transfer.recipient, in: token, askedBy: payer)
                    },
                    // USDT's `transfer` returns false when it succeeds, so the call's output says nothing.
                    { node throws(SignerError) -> TronCallResult in
                        try await node.call(token, data: transfer.callData, from: payer)
                    })
            })
        return TronTrial(recipient: recipient, token: (held: held, call: call))
    }

    private func prices(youngerThan age: Duration) async throws(SignerError) -> TronPrices {
        try await shared.read(.prices(of: []), youngerThan: age) { () throws(SignerError) -> TronPrices in
            try await prices()
        }
    }

    private func anchor(youngerThan age: Duration) async throws(SignerError) -> TronAnchor {
        try await shared.read(.anchor, youngerThan: age) { () throws(SignerError) -> TronAnchor in
            let (solid, head) = try await both(
                { node throws(SignerError) -> TronBlock in try await node.newestBlock(solid: true) },
                { node throws(SignerError) -> TronBlock in try await node.newestBlock(solid: false) })
            try TronChain.requireFresh(
                Moment(milliseconds: head.time), youngerThan: TronChain.oldestView, at: shared.now)
            shared.record(head.number - solid.number, as: .finalityLag)
            return TronAnchor(solid: solid, head: head)
        }
    }

    /// Otherwise the recipient would be paid, and the signer could never say so.
    private func requireHistory() async throws(SignerError) {
        let isOpen = try await shared.readOnce(.hasHistory) { () throws(SignerError) -> Bool? in
            try await isHistoryClosed() ? nil : true
        }
        guard isOpen == nil else { return }
        throw SignerError(
            .nodeUnavailable,
            "The node is a lite node that doesn't look up transactions, so it couldn't confirm this payment. Set "
                + "node.openHistoryQueryWhenLiteFN = true in its configuration, or use another node.")
    }

    private func funds(
        of payer: [UInt8], for transfer: TronTransfer, after block: Int64, youngerThan age: Duration
    ) async throws(SignerError) -> TronFunds {
        // A wallet that is short may have been funded since.
        let isEnough = { (known: TronFunds) -> Bool in known.balance >= transfer.amount && known.coversAnyFee }
        return try await shared.read(.account(payer + (transfer.token ?? [])), youngerThan: age, where: isEnough) {
            () throws(SignerError) -> TronFunds in try await newFunds(of: payer, in: transfer.token, after: block)
        }
    }

    private func newFunds(
        of payer: [UInt8], in token: [UInt8]?, after block: Int64
    ) async throws(SignerError) -> TronFunds {
        let ((account, resources), tokens) = try await both(
            { node throws(SignerError) -> (TronAccount?, TronResources) in
                try await node.both(
                    { node throws(SignerError) -> TronAccount? in try await node.account(payer) },
                    { node throws(SignerError) -> TronResources in try await node.resources(of: payer) })
            },
            { node throws(SignerError) -> Amount? in
                guard let token else { return nil }
                return try await node.tokenBalance(of: payer, in: token, askedBy: payer)
            })
        let held: Amount? = token == nil ? Amount(UInt64(account?.balance ?? 0)) : tokens
        guard let held else {
            throw SignerError(
                .nodeRefused, "The token contract doesn't report a balance on the node's network.",
                hint: #"check that the asset's "contract" in the rules is correct for that network"#)
        }
        return TronFunds(block: block, account: account, resources: resources, balance: held)
    }
}
