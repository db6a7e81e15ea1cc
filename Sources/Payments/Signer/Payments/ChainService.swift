// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Logging
import NodeAccess
import PaymentEngine
import PaymentJournal
import Rules
import SignerAPI
import TextFormats
import Timing

/// All that the payments of one chain use.
struct ChainContext: Sendable {
    let nodes: Nodes
    /// The first pays if a payment names none.
    let payers: [Payer]
    let client: WalletClient
    let journal: Journal
    let readings: LogReadings
    let sweepLog: SweepLog
    let watchedType: WatchedType
    let rules: VerifiedRules
    let doubts: RecipientDoubts
    let monitor: PaymentMonitor
    let options: SendingOptions
    /// The name under which the signer calls the enclave; empty without a caller.
    let caller: String
    let clock: any SignerClock
    let tokens = TokenDecimals()
    let turns = SigningTurns()
    let touched = TouchedAddresses()
}

/// An amount in the smallest unit. Its token is nil for the coin.
typealias MovedAmount = (token: [UInt8]?, units: Amount)

/// The I/O of a ``ChainFamily``, and its part in reading people's terms. It decides nothing about a payment's state.
protocol ChainService: Sendable {
    associatedtype Family: ChainFamily & StoredChain where Family.Stored: StoredLedger

    var context: ChainContext { get }

    // MARK: For the engine

    /// For an account that the journal doesn't have yet.
    var newLedger: Family.Stored { get }
    func family(of payer: Payer, on chain: ChainName, stored: Family.Stored, at now: Moment) throws -> Family

    func quote(_ request: Family.QuoteRequest, for payer: Payer) async throws -> Family.Quote
    func survey(_ request: Family.SurveyRequest, for payer: Payer) async throws(SignerError) -> Family.Survey
    static func survey(failing error: SignerError) -> Family.Survey
    /// The field `transaction` of a request.
    func content(of transaction: Family.Transaction) -> WrittenJSON
    /// nil unless the payer has made the signature for this very transaction.
    func signed(_ transaction: Family.Transaction, with signature: [UInt8], by payer: Payer) -> SignedBytes?
    /// Whether a transaction that expires has this ID once the payer has signed it.
    func isID(_ id: TransactionID, of transaction: Family.Transaction, by payer: Payer) -> Bool
    func send(_ broadcast: Broadcast<Family>, from payer: Payer) async -> BroadcastReply
    func head(of node: Node) async throws(SignerError) -> Int64
    /// How many nonces the payer has used in blocks; 0 on a chain without nonces.
    func usedCount(of payer: Payer) async throws -> Int64

    // MARK: For people's terms

    func resolve(
        _ transfers: [NamedTransfer], from payer: Payer
    ) async throws -> [Result<Family.Transfer, SignerError>]
    /// For a family that needs a node to resolve a transfer, while none responds; nil if too little is known.
    func assumedTransfer(for named: NamedTransfer, from payer: Payer) async throws -> Family.Transfer?
    /// Throws unless a node confirms what was assumed about the order's transfer.
    func checkAssumptions(of order: Order<Family>, from payer: Payer, on chain: ChainName) async throws
    /// See ``Order/effect``.
    static func effect(of transfer: Family.Transfer) -> [UInt8]
    static func money(of transfer: Family.Transfer) -> MovedAmount
    static func recovered(
        _ logged: LoggedTransfer, on chain: ChainName
    ) throws -> (effect: [UInt8], transfer: Family.Transfer?)

    func feeSample(for transfer: Family.Transfer, from payer: Payer) async throws -> FeeSample
    /// Why the signer or the node would refuse the transfer now, if it were the only one; nil if neither would.
    func objection(
        to transfer: Family.Transfer, from payer: Payer, having coins: Amount, like sample: FeeSample
    ) async throws -> SignerError?
    /// A transaction that the rules judge as they would the real one.
    func content(of transfer: Family.Transfer, like sample: FeeSample, from payer: Payer) -> WrittenJSON
    func reserve(for transfer: Family.Transfer, from payer: Payer) async throws -> FeeReserve

    // MARK: For operators

    /// Tells who else can move the payer's money, and what to do about it; nil if the node shows no one.
    func outsideAccess(to payer: Payer, on chain: ChainName) async throws -> String?
    /// Whether the payer's next payment must ask that first.
    func isUntouched(_ payer: Payer, on chain: ChainName) async throws -> Bool
    func log(_ family: Family, after before: Family.Stored)
    /// The payers that have too little for their fees.
    var shortPayers: [Address] { get }
    func recheckShortPayers() async
}

extension ChainService {
    var nodes: Nodes { context.nodes }

    func assumedTransfer(for named: NamedTransfer, from payer: Payer) async throws -> Family.Transfer? { nil }
    func checkAssumptions(of order: Order<Family>, from payer: Payer, on chain: ChainName) async throws {}
    func usedCount(of payer: Payer) async throws -> Int64 { 0 }
    func log(_ family: Family, after before: Family.Stored) {}
    var shortPayers: [Address] { [] }
    func recheckShortPayers() async {}
}

/// The fee of a list's first payment of an asset, which stands for those of the others.
struct FeeSample: Sendable {
    /// The numbers that set it, in the family's own terms.
    var limit = Amount.zero
    var price = Amount.zero
    /// nil if the node expects the payment to fail, as it does when the balance is short.
    let highestFee: Amount?
    /// On an EVM chain, how far the signer lowers ``price`` if the balance requires it.
    var lowestPrice = Amount.zero
    /// On Tron, fees don't simply add up, because all payments draw on the account's energy and bandwidth.
    var tron: (transaction: TronTransaction, terms: TronChain.Terms)?

    /// The highest fees of so many payments like each sample; nil if one has no estimate.
    static func total(of rows: [(sample: FeeSample, count: UInt64)]) -> Amount? {
        let fees = rows.compactMap { $0.sample.highestFee?.times($0.count) }
        guard fees.count == rows.count else { return nil }
        guard let terms = rows.first?.sample.tron?.terms else { return fees.reduce(.zero, +) }
        let transactions = rows.flatMap { repeatElement($0.sample.tron?.transaction, count: Int($0.count)) }
        return TronService.fees(of: transactions.compactMap(\.self), on: terms)
    }
}

/// The coins that a payer must have for one transfer, beside its amount.
struct FeeReserve: Sendable {
    let usual: Amount
    /// At the lowest price that is enough now.
    let least: Amount
    /// The fee that a deposit wallet offers if it has so many coins.
    let sample: @Sendable (Amount) -> FeeSample
}

extension FeeReserve {
    /// For a fee that doesn't depend on the balance.
    init(_ amount: Amount, sample: FeeSample) { self.init(usual: amount, least: amount) { _ in sample } }
}

/// A plain payment as the audit log shows it.
struct LoggedTransfer: Sendable {
    let recipient: Address
    let amount: Amount
    /// nil for the coin.
    let token: Address?
}

// MARK: - Performing the engine's actions

extension ChainService {
    /// - Parameter chain: the engine's. It can come from the journal while no node has told its own.
    func perform(_ action: EngineAction<Family>, for payer: Payer, on chain: ChainName) async -> Event<Family>? {
        switch action {
        case .quote(let job, let request, let order, let wasAccepted):
            let quote = await result {
                try await requireNode(on: chain)
                guard let order else { return try await self.quote(request, for: payer) }
                if wasAccepted {
                    try await context.rules.names(on: chain)
                        .requireUnchanged(order.summary, token: Self.money(of: order.transfer).token)
                }
                return try await self.quote(request, for: order, from: payer, on: chain)
            }
            return .quoted(job: job, quote)
        case .screen(let job, let order):
            let verdict = await context.options.screening?.verdict(
                on: order, from: payer, on: chain, at: context.clock.now)
            return .screened(job: job, verdict ?? .later(failure: nil))
        case .judgeRecipient(let question):
            return .recipientJudged(await result { try await context.doubts.doubt(about: question, on: chain) })
        case .dryRun(let order): return .dryRunEnded(await result { try await dryRun(order, by: payer, on: chain) })
        case .logStops(let stops, let positions):
            return .stopsLogged(await result { try await context.log(stops, of: payer, on: chain, at: positions) })
        case .sign(let order):
            do { return try await sign(order, by: payer, on: chain) } catch {
                return .signed(.failure(SignerError(error)))
            }
        case .readLog(let demand): return .logRead(await context.report(demand, for: payer, on: chain))
        case .broadcast(let broadcast): return .broadcastEnded(broadcast.signed.id, await send(broadcast, from: payer))
        case .rebroadcast(let broadcast): return .rebroadcastEnded(await send(broadcast, from: payer))
        case .survey(let request):
            do throws(SignerError) {
                try await requireNode(on: chain)
                return .surveyed(try await survey(request, for: payer))
            } catch {
                return .surveyed(Self.survey(failing: error))
            }
        case .checkFreeze:
            // The gateway's word is enough, because a hostile one can broadcast the transactions itself.
            return .freezeChecked(
                isFrozen: try? await context.client.gateway.runs(of: nil).contains { $0.status.isFrozen })
        case .checkInbox(let requests): return .inboxChecked(try? await context.client.hints(about: requests))
        case .withdraw(let ids): return .withdrawalEnded(ids: (try? await context.client.withdraw(ids)).map { ids })
        case .reply, .notify: return nil
        }
    }

    private func quote(
        _ request: Family.QuoteRequest, for order: Order<Family>, from payer: Payer, on chain: ChainName
    ) async throws -> Family.Quote {
        try await requireCredit(for: order.transfer, withID: order.id, from: payer, on: chain)
        try await requireSoleAccess(to: payer, on: chain)
        try await checkAssumptions(of: order, from: payer, on: chain)
        let (token, units) = Self.money(of: order.transfer)
        guard let token else { return try await quote(request, for: payer) }
        if let decimals = try await context.tokens.decimals(of: token, at: nodes, as: payer) {
            try TokenDecimals.require(order.summary, toBe: units, decimals: decimals)
        }
        do {
            return try await quote(request, for: payer)
        } catch let error as SignerError where error.isOfNode && error.isOfExecution {
            // Most tokens revert without saying that the balance is too low.
            let assets = try await context.rules.names(on: chain).currencies
            guard let asset = assets.first(where: { $0.contract?.bytes == token }),
                let balance = try await nodes.balance(of: asset, heldBy: payer.address), balance < units
            else { throw error }
            throw SignerError(
                .insufficientFunds,
                "insufficient funds: \(payer.address) has \(asset.text(balance).withThousands), which is "
                    + "\(asset.text(units.reduced(by: balance)).withThousands) less than this payment needs.",
                hint: "fund that address, then send the payment again with the same ID")
        }
    }

    private func dryRun(_ order: SignatureOrder<Family>, by payer: Payer, on chain: ChainName) async throws -> DryRun {
        let claim = order.claim(of: payer, on: chain)
        return try await context.inTurn(of: payer, under: claim) {
            let run = try await request(order) {
                try await context.client.dryRun($0, by: payer, labels: $1, claim: claim)
            }
            return (run, run.position)
        }
    }

    /// Only the signature, the rejections and the position are taken from the response.
    private func sign(
        _ order: SignatureOrder<Family>, by payer: Payer, on chain: ChainName
    ) async throws -> Event<Family> {
        try await requireCredit(toSign: order, by: payer, on: chain)
        let claim = order.claim(of: payer, on: chain)
        return try await context.inTurn(of: payer, under: claim) {
            let (bytes, rejections, position) = try await request(order) {
                try await context.client.signature(of: $0, by: payer, labels: $1, claim: claim)
            }
            guard let signed = signed(order.transaction, with: bytes, by: payer) else { throw SignerError.forged }
            context.monitor.log(signed: signed.id, in: order.slot, by: payer, on: chain)
            if claim != nil { context.record(isUnfenced: position == nil) }
            return (Event<Family>.signed(.success(signed), rejections: rejections, position: position), position)
        }
    }

    /// The signer writes every field of these requests, so an unknown one means that the programs don't fit together.
    private func request<Value>(
        _ order: SignatureOrder<Family>, _ send: (JSONNode, SignatureLabels) async throws -> Value
    ) async throws -> Value {
        do {
            return try await send(content(of: order.transaction).node(named: "transaction"), order.labels)
        } catch let error as SignerError where error.reason == Reason.unknownField.rawValue {
            throw error.asOutdatedGateway
        }
    }

    private func result<Value>(_ work: () async throws -> Value) async -> Result<Value, SignerError> {
        do {
            return .success(try await work())
        } catch {
            return .failure(SignerError(error))
        }
    }

    private func requireNode(on chain: ChainName) async throws(SignerError) {
        let actual = try await nodes.chain()
        guard actual != chain else { return }
        throw SignerError(
            .nodeUnavailable,
            "The node is on \(actual), but these payments are for a different chain. Check the signer's --node options."
        )
    }
}
