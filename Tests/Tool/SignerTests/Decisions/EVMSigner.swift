// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

let gwei: UInt64 = 1_000_000_000

/// On an EVM chain whose base fee and tip begin at 1 gwei, with the client of `eth_sendTransaction`.
final class EVMSigner: ScriptedSigner<SimulatedEVM> {
    /// The fields of a transaction, beside its value.
    typealias Fields = WrittenJSON.Members

    /// Enough to replace a transaction with the first prices.
    static var highPrices: Fields {
        [("maxFeePerGas", .quantity(Amount(9 * gwei))), ("maxPriorityFeePerGas", .quantity(Amount(3 * gwei)))]
    }

    static func nonce(_ nonce: UInt64) -> Fields { [("nonce", .quantity(Amount(nonce)))] }

    private(set) lazy var rpc = ScriptedEVMNode(node)
    /// How many blocks follow the finalized one.
    var finality: Int64 = 3
    private let options: EVMFamily.Settings

    /// The parameters are the signer's options. Most tests send equal transfers, so it allows those by default.
    init(
        bumps: Bool = false, maxFee: String? = nil, confirmations: Int64? = nil,
        stuckAfter: Duration = EngineSettings().stuckAfter, allowsEqualTransfers: Bool = true, isDeposit: Bool = false
    ) async throws {
        var options = EVMFamily.Settings(
            nodes: ["node"], confirmations: confirmations, stuckAfter: stuckAfter, maxFee: maxFee.flatMap(FeeCap.init))
        options.isDeposit = isDeposit
        self.options = options
        try super.init(settings: EngineSettings(caller: "payouts", bumps: bumps, stuckAfter: stuckAfter))
        settings.allowsEqualTransfers = allowsEqualTransfers
        chain.tip.suggested = gwei
        setBaseFee(gwei)
        try await start()
    }

    override func family(_ stored: NonceLedger) -> EVMFamily {
        EVMFamily(address: SimulatedEVM.address, chainID: Amount(1), settings: options, stored: stored)
    }

    override func quote(_ request: EVMQuoteRequest) async -> Result<EVMQuote, SignerError> {
        do throws(SignerError) {
            var quote = try await rpc.quote(request)
            if request.fitting != nil { quote.feeLimitOfRule = chain.feeLimit }
            return .success(quote)
        } catch {
            return .failure(error)
        }
    }

    override func survey(_ request: EVMSurveyRequest) async -> EVMSurvey { await rpc.survey(request) }

    override func broadcast(_ broadcast: Broadcast<EVMFamily>) async -> BroadcastReply {
        await rpc.broadcast(broadcast.signed, mode: broadcast.mode)
    }

    /// Whether an operator must confirm something before new IDs are paid.
    var needsConfirmation: Bool { engine?.family.stored.needsConfirmation ?? true }

    /// The transaction in the last request for a signature.
    func lastRequested() throws -> EthereumTransaction { try #require(gateway.requests.last).transaction.unsigned }

    // MARK: The client

    /// Doesn't wait for the reply.
    func beginCall(
        _ id: String? = nil, value: UInt64 = 1, to recipient: EthereumAddress? = nil, _ fields: Fields = []
    ) throws -> CallID {
        let basics: Fields = [
            ("chainId", .quantity(Amount(1))), ("to", .data(recipient?.bytes ?? Array(repeating: 0xB2, count: 20))),
            ("value", .quantity(Amount(value))),
        ]
        let transfer = try EVMTransfer(TransactionFields(basics + fields))
        return try begin(
            Order(
                id: id, note: nil, transfer: transfer, effect: transfer.template.effect,
                summary: transfer.template.summary, continues: false))
    }

    /// - Returns: the hash.
    @discardableResult
    func pay(
        _ id: String? = nil, value: UInt64 = 1, to recipient: EthereumAddress? = nil, _ fields: Fields = []
    ) async throws -> TransactionID {
        let reply = try await reply(to: beginCall(id, value: value, to: recipient, fields)).get()
        guard case .transaction(let hash) = reply else { throw Violation(description: "the reply is \(reply)") }
        return hash
    }

    func refusal(_ id: String? = nil, value: UInt64 = 1, _ fields: Fields = []) async throws -> SignerError {
        switch try await reply(to: beginCall(id, value: value, fields)) {
        case .success(let reply): throw Violation(description: "the call isn't refused: \(reply)")
        case .failure(let error): return error
        }
    }

    /// The gateway has the payment signed, and says that the rules refuse it.
    func keepSignature(_ id: String?, _ fields: Fields) async throws {
        gateway.lie = .notPermitted
        let reason = try await refusal(id, fields).reason
        try #require(reason == "not_permitted" && gateway.signed.count == 1)
        gateway.lie = nil
    }

    /// A payment of 77 with the nonce 0, which this signer hasn't requested.
    static var rival: ChainTransaction {
        ChainTransaction(id: Array(repeating: 7, count: 32), amount: 77, isToken: false, price: 4 * gwei, tip: gwei)
    }

    /// The signer imports that from the audit log.
    func importRival(_ id: String?, isOfSignCall: Bool = false) throws -> ChainTransaction {
        let rival = Self.rival
        chain.noteSignature(of: rival)
        var signature = LoggedSignature<EVMFamily>(
            id: id, note: nil, time: now, slot: 0, transaction: rival.id, isCancellation: false, effect: nil,
            transfer: nil, summary: PaymentSummary())
        signature.isOfSignCall = isOfSignCall
        try recover(signature)
        return rival
    }

    /// Stops after the node has taken a new payment without an ID, and before the engine has the node's response.
    func sendUntilAccepted(value: UInt64 = 1) async throws -> (call: CallID, hash: TransactionID) {
        let call = try beginCall(value: value)
        let isAccepted = try await run { if case .broadcast = $0 { true } else { false } }
        try #require(isAccepted)
        return (call, try #require(pooled.last))
    }

    // MARK: The chain

    /// - Parameter direct: transactions that win against those in the pool.
    func mine(_ direct: ChainTransaction...) {
        chain.mine(atMost: .max, direct: direct)
        chain.finalize(chain.head.number - finality)
    }

    /// They take nothing from the pool.
    func passBlocks(_ count: Int64) {
        for _ in 0..<count { chain.mine(atMost: 0) }
        chain.finalize(chain.head.number - finality)
    }

    func setBaseFee(_ fee: UInt64) {
        chain.baseFee = fee
        passBlocks(1)
    }

    /// Mines the pool, and makes that block final.
    ///
    /// - Returns: the amounts of all that was ever mined.
    @discardableResult
    func settle() async throws -> [UInt64] {
        mine()
        passBlocks(finality)
        try await wait()
        return paid
    }
}
