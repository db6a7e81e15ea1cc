// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import GatewayAccess
import Intent
import Networks
import NodeAccess
import SignerAPI
import TextFormats
import Wallets

/// The rows of a list that are still to pay on one chain.
struct ChainPart: Sendable {
    /// All rows of one asset.
    private struct Sum {
        let sample: FeeSample
        var amount = Amount.zero
        var count: UInt64 = 0
    }

    let chain: any PayingChain
    let payer: Payer
    let firstRow: Int
    private let names: ChainNames
    private var sums: [Currency: Sum] = [:]
    private var hasNewIDs = false
    private var walletID: [UInt8]?
    private var balances: [Currency: Amount] = [:]

    init(_ chain: any PayingChain, _ chosen: ChainChoice.Chosen, firstRow: Int = 0) {
        self.chain = chain
        self.firstRow = firstRow
        payer = chosen.payer
        names = chosen.names
    }

    /// Also confirms each token's decimals, which `POST payments` does only before it signs.
    func resolve(_ transfers: [NamedTransfer]) async throws -> [Result<any ResolvedTransfer, SignerError>] {
        var reported: [Address?: Int] = [:]
        for token in Set(transfers.compactMap(\.asset.contract)) {
            reported[token] = try await chain.context.tokens.decimals(
                of: token.bytes, at: chain.context.nodes, as: payer)
        }
        return zip(transfers, try await chain.resolve(transfers, from: payer)).map { named, result in
            guard let decimals = reported[named.asset.contract] else { return result }
            return Result { try TokenDecimals.require(named.summary, toBe: named.amount, decimals: decimals) }
                .mapError(SignerError.init).flatMap { result }
        }
    }

    mutating func add(_ payable: ListCheck.Payable, isNew: Bool) async throws {
        if sums.isEmpty { walletID = try await chain.context.client.walletID(of: payer) }
        let asset = payable.named.asset
        var sum = if let known = sums[asset] { known } else { Sum(sample: try await payable.resolved.feeSample()) }
        sum.amount = sum.amount + payable.named.amount
        sum.count += 1
        sums[asset] = sum
        hasNewIDs = hasNewIDs || isNew
    }

    func use(of payable: ListCheck.Payable) throws -> WalletUse {
        let content = payable.resolved.content(sample(for: payable))
        return try payer.use(signing: content, walletID: walletID)
    }

    /// Reads the balances of the coin and of the rows' assets. Call it once the rows are added.
    mutating func readBalances() async throws {
        guard !sums.isEmpty else { return }
        let assets = Array(Set(sums.keys).union([names.coin]))
        let (nodes, holder) = (chain.context.nodes, payer.address)
        let found = try await assets.concurrentMap { try await nodes.balance(of: $0, heldBy: holder) }
        for (asset, amount) in zip(assets, found) { balances[asset] = amount }
    }

    /// Asks the node about a row that was added.
    func objection(to payable: ListCheck.Payable) async throws -> SignerError? {
        try await payable.resolved.objection(having: balance(of: names.coin), like: sample(for: payable))
    }

    private func sample(for payable: ListCheck.Payable) -> FeeSample {
        sums[payable.named.asset]?.sample ?? FeeSample(highestFee: nil)
    }

    /// Why the signer takes no new ids.
    func obstacle() async throws(SignerError) -> SignerError? {
        guard !sums.isEmpty else { return nil }
        do {
            try await chain.check(payer)
            return nil
        } catch {
            let error = SignerError(error)
            guard error.slowDown == nil else { throw error }
            return hasNewIDs || error.isOf(.needsConfirmation) ? error : nil
        }
    }

    func totals() throws -> [CheckedTotal] {
        var totals: [CheckedTotal] = []
        for (asset, sum) in sums.sorted(by: { $0.key.symbol < $1.key.symbol }) {
            let balance = try balance(of: asset)
            totals.append(
                CheckedTotal {
                    $0.amount = asset.text(sum.amount)
                    $0.balance = asset.text(balance)
                    $0.isEnough = sum.amount <= balance
                    $0.chain = names.chain.word
                    $0.from = payer.address.description
                })
        }
        return totals
    }

    func summary() throws -> CheckedChain {
        let fees = try fees()
        return CheckedChain {
            $0.chain = names.chain.word
            $0.chainID = names.chain.id
            $0.from = payer.address.description
            $0.fees = fees
        }
    }

    /// The highest fees, against the coins that the payments leave; nil without an estimate.
    private func fees() throws -> CheckedFees? {
        guard !sums.isEmpty, let fees = FeeSample.total(of: sums.values.map { ($0.sample, $0.count) }) else {
            return nil
        }
        let left = try balance(of: names.coin).reduced(by: sums[names.coin]?.amount ?? .zero)
        return CheckedFees {
            $0.amount = names.coin.text(fees)
            $0.balance = names.coin.text(left)
            $0.isEnough = fees <= left
        }
    }

    private func balance(of asset: Currency) throws -> Amount {
        guard let balance = balances[asset] else {
            throw SignerError(
                .nodeUnavailable, "The \(asset.symbol) contract doesn't report a balance on \(names.chain).",
                hint: #"check that the asset's "contract" and "chain_id" in the rules match the node's chain"#)
        }
        return balance
    }
}

extension Payer {
    /// What the rules see if the signer asks for this transaction.
    func use(signing content: WrittenJSON, walletID: [UInt8]?) throws -> WalletUse {
        let request = try SigningRequest(
            .transaction, content.node(named: "transaction"), on: network, path: path)
        var use = WalletUse(origin: wallet.origin, walletID: walletID, .sign(try request.read().intent))
        use.isImported = wallet.isImportedKey
        use.hasPassphrase = use.origin != nil && wallet.passphrase != nil
        // The signer asks for flexible approvals, without which no Solana payment can wait for people.
        use.flexible = (identifier: "", maxFee: use.intent?.fee?.amount ?? .zero)
        return use
    }
}
