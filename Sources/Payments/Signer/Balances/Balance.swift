// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Intent
import Networks
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// What one address holds of one asset.
package struct Balance: Sendable {
    /// The wallet's name in the rules.
    let wallet: String?
    let chain: ChainName
    let address: Address
    let asset: Currency
    let amount: Result<Amount, SignerError>
    /// nil without a journal.
    let inFlight: Amount?
    /// Set for a deposit wallet.
    var origin: WalletOrigin?

    var symbol: String { asset.symbol == ChainNames.unnamedCoin ? "coin" : asset.symbol }

    var reported: ReportedBalance {
        ReportedBalance { report in
            report.wallet = wallet
            report.chain = chain.word
            report.seedType = origin?.type
            report.seedData = origin?.data
            report.address = address.description
            report.asset = symbol
            report.token = asset.contract?.description
            report.inFlight = inFlight?.text(decimals: asset.decimals)
            switch amount {
            case .success(let amount): report.balance = amount.text(decimals: asset.decimals)
            case .failure(let error):
                report.error = error.sentence
                report.retryAfter = error.nodePause.map { 1000 * $0.components.seconds }
            }
        }
    }
}

extension BalanceList {
    /// In the same order.
    package init(_ balances: [Balance]) {
        self.init()
        self.balances = balances.map(\.reported)
    }
}

/// The amounts of an address's payments that are not mined yet, by the bytes of their token. The coin has none.
typealias AmountsInFlight = [[UInt8]?: Amount]

extension ChainNames {
    /// The coin and each token that the rules name on this chain.
    var heldAssets: [Currency] { [coin] + currencies.filter { $0.contract != nil } }
}

extension Nodes {
    /// In the newest block; nil if the token's contract tells none.
    func balance(of asset: Currency, heldBy holder: Address) async throws(SignerError) -> Amount? {
        try await withFailover { node throws(SignerError) in
            switch network.family {
            case .solana: try await node.solanaBalance(of: asset, heldBy: holder.bytes)
            case .tron: try await node.tronBalance(of: asset, heldBy: holder)
            default: try await node.evmBalance(of: asset, heldBy: holder.bytes)
            }
        }
    }

    func requireBalance(of asset: Currency, heldBy holder: Address) async throws(SignerError) -> Amount {
        guard let amount = try await balance(of: asset, heldBy: holder) else {
            throw SignerError(
                .nodeRefused, "The \(asset.symbol) contract doesn't report a balance on the node's chain.",
                hint: #"check that the asset's "contract" in the rules is correct for that chain"#)
        }
        return amount
    }

    /// Whether it has a history on the chain, or holds one of the assets. On EVM chains and Tron, receiving a token
    /// leaves no history.
    func wasUsed(_ address: Address, for assets: [Currency]) async throws(SignerError) -> Bool {
        let hasHistory: Bool = try await withFailover { node throws(SignerError) in
            switch network.family {
            case .solana: try await node.history(of: address.bytes, reaching: 0)?.isEmpty == false
            case .tron: try await node.account(address.bytes) != nil
            default: try await node.hasSent(from: address.bytes)
            }
        }
        if hasHistory { return true }
        for asset in assets where try await requireBalance(of: asset, heldBy: address) != .zero { return true }
        return false
    }

    func balances(
        of address: Address, named wallet: String?, _ names: ChainNames, inFlight: AmountsInFlight?,
        patience: NodePatience, where isWanted: (Currency) -> Bool = { _ in true }
    ) async -> [Balance] {
        var balances: [Balance] = []
        for asset in names.heldAssets where isWanted(asset) {
            let amount: Result<Amount, SignerError>
            do {
                let found = try await patience.retrying { () throws(SignerError) in
                    try await requireBalance(of: asset, heldBy: address)
                }
                amount = .success(found)
            } catch {
                amount = .failure(error)
            }
            balances.append(
                Balance(
                    wallet: wallet, chain: names.chain, address: address, asset: asset, amount: amount,
                    inFlight: inFlight.map { $0[asset.contract?.bytes] ?? .zero }))
        }
        return balances
    }
}

extension Node {
    fileprivate func hasSent(from bytes: [UInt8]) async throws(SignerError) -> Bool {
        guard let sender = try? EthereumAddress(bytes) else { return false }
        return try await count(of: sender, at: .latest) > 0
    }

    fileprivate func evmBalance(of asset: Currency, heldBy bytes: [UInt8]) async throws(SignerError) -> Amount? {
        guard let holder = try? EthereumAddress(bytes) else { return nil }
        let amount: Amount?
        if let contract = asset.contract {
            guard let token = try? EthereumAddress(contract.bytes) else { return nil }
            amount = try await balance(of: holder, in: token, at: .latest)
        } else {
            amount = try await balance(of: holder, at: .latest)
        }
        // For the quote of a sweep's move, which can follow at once.
        if let amount { shared.record(amount, as: .balance(of: bytes, token: asset.contract?.bytes ?? [])) }
        return amount
    }

    fileprivate func solanaBalance(of asset: Currency, heldBy holder: [UInt8]) async throws(SignerError) -> Amount? {
        guard let mint = asset.contract?.bytes else {
            return Amount(try await accounts([holder]).accounts[0]?.lamports ?? 0)
        }
        let program = try await shared.read(.program(ofMint: mint), youngerThan: .settled) { () throws(SignerError) in
            try SolanaService.program(of: asset, await accounts([mint]).accounts[0])
        }
        guard let account = program.associatedAccount(of: holder, mint: mint) else { return nil }
        return Amount(try await accounts([account]).accounts[0]?.tokenBalance ?? 0)
    }

    fileprivate func tronBalance(of asset: Currency, heldBy holder: Address) async throws(SignerError) -> Amount? {
        guard let token = asset.contract else { return Amount(UInt64(try await account(holder.bytes)?.balance ?? 0)) }
        return try await TronNode(calls: self, chain: TronChain(address: holder))
            .balance(of: holder.bytes, in: token.bytes)
    }
}

extension Records {
    /// Those that are signed, or that wait and continue by themselves.
    func amountsInFlight(from address: Address, on chain: ChainName) throws -> AmountsInFlight {
        guard let row = try accounts(at: [address]).first(where: { $0.chain == chain }) else { return [:] }
        return try amountsInFlight(of: row)
    }

    /// The same for all addresses that have open payments.
    func amountsInFlight(on chain: ChainName) throws -> [Address: AmountsInFlight] {
        let rows = try accountsWithOpenPayments().filter { $0.chain == chain }
        return Dictionary(try rows.map { ($0.sender, try amountsInFlight(of: $0)) }) { first, _ in first }
    }

    private func amountsInFlight(of row: AccountRow) throws -> AmountsInFlight {
        func sums<Chain: StoredChain>(
            _ payments: [Payment<Chain>], _ money: (Chain.Transfer) -> MovedAmount
        ) -> AmountsInFlight {
            let moving = payments.filter {
                [.sent, .stuck].contains($0.state.name) || $0.continues(as: $0.caller ?? "")
            }
            return AmountsInFlight(
                moving.compactMap(\.transfer).map { money($0) as ([UInt8]?, Amount) }, uniquingKeysWith: +)
        }
        switch row.chain.network.family {
        case .solana:
            let open: [Payment<SolanaService.Family>] = try openPayments(of: row.number)
            return sums(open, SolanaService.money)
        case .tron:
            let open: [Payment<TronService.Family>] = try openPayments(of: row.number)
            return sums(open, TronService.money)
        default:
            let open: [Payment<EVMFamily>] = try openPayments(of: row.number)
            return sums(open, EVMService.money)
        }
    }
}
