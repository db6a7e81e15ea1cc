// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import GatewayAccess
import Intent
import Networks
import NodeAccess
import NodeCache
import PaymentEngine
import Primitives
import Quorum
import SignerAPI
import TextFormats

/// Payments on Solana.
struct SolanaService: ExpiringService {
    typealias Chain = SolanaChain
    typealias Family = ExpiringFamily<SolanaChain>
    typealias Accounts = [[UInt8]: SolanaAccountState]

    let context: ChainContext

    func chain(of payer: Payer) -> SolanaChain {
        // The quorum key never changes, and isn't on the chain.
        SolanaChain(address: payer.address.bytes, salt: context.client.trust?.manifest.quorumKey.fingerprint ?? [])
    }

    func reader(of node: Node, for payer: Payer) -> SolanaNode<Node> {
        SolanaNode(calls: node, chain: chain(of: payer))
    }

    func content(of transaction: SolanaTransaction) -> WrittenJSON { .text(Base64.encode(transaction.message)) }

    func signed(_ transaction: SolanaTransaction, with signature: [UInt8], by payer: Payer) -> SignedBytes? {
        guard Ed25519.verify(signature, of: transaction.message, publicKey: payer.address.bytes) else { return nil }
        return SignedBytes(id: signature, bytes: [1] + signature + transaction.message)
    }

    func isID(_ id: TransactionID, of transaction: SolanaChain.Transaction, by payer: Payer) -> Bool {
        signed(transaction, with: id, by: payer) != nil
    }

    func send(_ signed: SignedBytes, to node: Node) async throws(SignerError) { try await node.send(toSolana: signed) }

    func head(of node: Node) async throws(SignerError) -> Int64 { try await node.position(at: "confirmed").slot }

    /// The message fixes the fee, so this takes one call for each block instead of one for each payment.
    func addDetails(to survey: inout ExpiringSurvey, for lookups: [ExpiringLookup<SolanaChain>], from node: Node) async
    {
        var times: [Int64: Moment] = [:]
        for known in lookups.compactMap(\.receipt) { times[known.block] = known.details.blockTime }
        var asksNode = survey.failure == nil
        func detailed(_ receipt: Receipt, _ transaction: SolanaTransaction?) async -> Receipt {
            if asksNode, times[receipt.block] == nil {
                times[receipt.block] = try? await node.shared.readOnce(.blockTime(receipt.block)) {
                    () throws(SignerError) in try await node.time(ofSlot: receipt.block)
                }
                asksNode = times[receipt.block] != nil
            }
            var receipt = receipt
            receipt.details = ReceiptDetails(fee: transaction?.networkFee, blockTime: times[receipt.block])
            return receipt
        }
        for lookup in lookups {
            switch survey.sightings[lookup.slot] {
            case .mined(let receipt):
                survey.sightings[lookup.slot] = .mined(await detailed(receipt, lookup.transaction))
            case .final(let receipt):
                survey.sightings[lookup.slot] = .final(await detailed(receipt, lookup.transaction))
            default: continue
            }
        }
    }

    // MARK: People's terms

    static func effect(of transfer: SolanaTransfer) -> [UInt8] { transfer.effect }

    static func money(of transfer: SolanaTransfer) -> MovedAmount { (transfer.token?.mint, Amount(transfer.amount)) }

    /// The log has a token account where a transfer has its owner, so it gives only the effect.
    static func recovered(_ logged: LoggedTransfer, on chain: ChainName) -> (effect: [UInt8], transfer: SolanaTransfer?)
    {
        (SolanaTransfer.effect(to: logged.recipient.bytes, mint: logged.token?.bytes, amount: logged.amount.low), nil)
    }

    /// Only the chain tells which program a mint has, and whether a recipient is a wallet.
    func resolve(
        _ transfers: [NamedTransfer], from payer: Payer
    ) async throws -> [Result<SolanaTransfer, SignerError>] {
        let mints = Set(transfers.compactMap(\.asset.contract?.bytes))
        var wanted = mints.union(transfers.map(\.recipient.bytes))
        // Their quotes follow, and then need no call to learn whether the token accounts exist.
        for named in transfers where transfers.count <= UpcomingRows.pageSize {
            guard let mint = named.asset.contract?.bytes else { continue }
            let owner = named.recipient.bytes
            wanted.formUnion(
                [SolanaProgram.token, .token2022].compactMap { $0.associatedAccount(of: owner, mint: mint) })
        }
        var accounts = try await existing(among: wanted)
        let keyless = transfers.filter { Self.kind(ofRecipient: $0, accounts) == .keyless }
        let ofVaults = Set(keyless.compactMap { Self.tokenAccount(ofRecipient: $0, accounts) })
        accounts.merge(try await existing(among: ofVaults)) { first, _ in first }
        var epoch: UInt64 = 0
        if mints.contains(where: { accounts[$0]?.hasTransferFee == true }) {
            epoch = try await nodes.withFailover { node throws(SignerError) in try await node.epoch() }
        }
        return transfers.map { named in
            Result { try Self.transfer(named, from: payer.address.bytes, accounts, epoch: epoch) }.mapError(
                SignerError.init)
        }
    }

    func existing(among wanted: Set<[UInt8]>) async throws -> Accounts {
        let keys = Array(wanted)
        let starts = Array(stride(from: 0, to: keys.count, by: Node.mostSolanaAccounts))
        let pages = try await starts.concurrentMap { start -> Accounts in
            let page = Array(keys[start...].prefix(Node.mostSolanaAccounts))
            var accounts: Accounts = [:]
            try await nodes.withFailover { node throws(SignerError) in
                for (key, account) in zip(page, try await node.accounts(page).accounts) {
                    accounts[key] = account
                    node.shared.record(account != nil, as: .existence(key))
                }
            }
            return accounts
        }
        return pages.reduce(into: [:]) { all, page in all.merge(page) { first, _ in first } }
    }

    /// nil for SOL, and for a mint that doesn't exist.
    private static func tokenAccount(ofRecipient named: NamedTransfer, _ accounts: Accounts) -> [UInt8]? {
        guard let mint = named.asset.contract?.bytes else { return nil }
        return try? program(of: named.asset, accounts[mint]).associatedAccount(of: named.recipient.bytes, mint: mint)
    }

    private static func kind(ofRecipient named: NamedTransfer, _ accounts: Accounts) -> AccountKind {
        let address = named.recipient.bytes
        if let account = accounts[address] { return account.kind }
        if Ed25519.isPoint(address) { return .wallet }
        // A multisig's vault has no key either, and has no account of its own while it holds only tokens.
        let tokens = tokenAccount(ofRecipient: named, accounts).flatMap { accounts[$0] }
        return tokens?.kind == .tokenAccount ? .wallet : .keyless
    }

    static func transfer(
        _ named: NamedTransfer, from payer: [UInt8], _ accounts: Accounts, epoch: UInt64
    ) throws -> SolanaTransfer {
        try named.requireAmount(fitsBits: 64)
        let recipient = named.recipient.bytes
        let kind = kind(ofRecipient: named, accounts)
        try kind.requirePayable(isInRules: named.isInRules)
        guard let mint = named.asset.contract?.bytes else {
            return SolanaTransfer(recipient: recipient, amount: named.amount.low, token: nil)
        }
        let program = try program(of: named.asset, accounts[mint])
        if let flaw = accounts[mint]?.flaw(inEpoch: epoch) {
            throw RequestError(
                .outOfRange, "amount", "is in a token that \(flaw.words)",
                hint: "pay in another token, or build the transaction yourself and sign it with renclave wallet sign")
        }
        if kind == .tokenAccount, accounts[recipient]?.data.starts(with: mint) != true {
            throw RequestError(.outOfRange, "to", "is a token account for a token other than \(named.asset.symbol)")
        }
        guard let source = program.associatedAccount(of: payer, mint: mint),
            let destination = kind == .tokenAccount ? recipient : program.associatedAccount(of: recipient, mint: mint)
        else { throw RequestError(.outOfRange, "to", "can't have an account for this token") }
        let token = SolanaTransfer.Token(
            mint: mint, decimals: UInt8(clamping: named.asset.decimals), program: program, source: source,
            destination: destination)
        return SolanaTransfer(recipient: recipient, amount: named.amount.low, token: token)
    }

    static func program(of asset: Currency, _ account: SolanaAccountState?) throws(SignerError) -> SolanaProgram {
        guard let account, account.kind == .mint else {
            throw SignerError(
                .nodeRefused,
                "The node's cluster has no mint at the address that the rules specify for \(asset.symbol).",
                hint: #"check that the asset's "contract" in the rules is correct for the node's cluster"#)
        }
        return account.owner == SolanaProgram.token.key ? .token : .token2022
    }

    func feeSample(for transfer: SolanaTransfer, from payer: Payer) async throws -> FeeSample {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        return Self.feeSample(for: transfer, on: terms)
    }

    private static func feeSample(for transfer: SolanaTransfer, on terms: SolanaChain.Terms) -> FeeSample {
        let price = SolanaChain.price(atMarket: terms.price, expiredCount: 0)
        return FeeSample(
            price: Amount(price), highestFee: Amount(SolanaChain.fee(for: transfer, price: price, withRent: true)))
    }

    func content(of transfer: SolanaTransfer, like sample: FeeSample, from payer: Payer) -> WrittenJSON {
        let reference = chain(of: payer).reference(for: "")
        let message = transfer.message(
            from: payer.address.bytes, reference: reference, blockhash: reference, price: sample.price.low)
        return .text(Base64.encode(message))
    }

    func reserve(for transfer: SolanaTransfer, from payer: Payer) async throws -> FeeReserve {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        // With the price of a second attempt.
        let price = SolanaChain.price(atMarket: terms.price, expiredCount: 1)
        let fee = SolanaChain.fee(for: transfer, price: price, withRent: terms.isDestinationMissing)
        return FeeReserve(Amount(fee + SolanaChain.smallestBalance), sample: Self.feeSample(for: transfer, on: terms))
    }
}

extension MintFlaw {
    /// Completes "a token that".
    fileprivate var words: String {
        switch self {
        case .transferFee: "charges a transfer fee, so the recipient would get less"
        case .interest: "adds interest to its amounts, so the recipient would see a different amount"
        case .scaledAmount: "scales its amounts, so the recipient would see a different amount"
        case .nonTransferable: "can't be transferred"
        case .unknownExtension(let type): "has the unknown Token-2022 extension \(type), which may change the amount"
        case .unreadable: "has unreadable Token-2022 extensions, which may change the amount"
        }
    }
}
