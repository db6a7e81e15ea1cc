// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import GatewayAccess
import Intent
import Logging
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import RuleAnalysis
import SignerAPI
import Synchronization
import TextFormats

/// Payments on an EVM chain.
final class EVMService: ChainService {
    typealias Family = EVMFamily

    let context: ChainContext
    /// nil if the approvals of `eth_sendTransaction` cover the exact bytes.
    let maxFee: FeeCap?
    /// What each wallet that cannot pay needs, in wei.
    private let needs = Mutex<[EthereumAddress: Amount]>([:])

    init(_ context: ChainContext, maxFee: FeeCap?) {
        self.context = context
        self.maxFee = maxFee
    }

    var newLedger: NonceLedger { NonceLedger(nodes: nodes.origins) }

    func family(of payer: Payer, on chain: ChainName, stored: NonceLedger, at now: Moment) throws -> EVMFamily {
        let options = context.options
        var settings = EVMFamily.Settings(
            nodes: nodes.origins, confirmations: options.confirmations, stuckAfter: options.stuckAfter, maxFee: maxFee)
        settings.hasFinalizedTag = KnownChain.find(.ethereum, on: chain.ruleID) != nil
        settings.isDeposit = payer.isDeposit
        return EVMFamily(
            address: try EthereumAddress(payer.address.bytes), chainID: chain.evmID ?? .zero, settings: settings,
            stored: stored)
    }

    func content(of transaction: EVMTransaction) -> WrittenJSON { .data(transaction.unsigned.encoded()) }

    func signed(_ transaction: EVMTransaction, with signature: [UInt8], by payer: Payer) -> SignedBytes? {
        let key = EthereumKey(signing: .transaction, transaction.unsigned.encoded(), with: signature)
        guard key?.address.bytes == payer.address.bytes else { return nil }
        let signed = SignedTransaction(transaction.unsigned, signature: signature)
        return SignedBytes(id: signed.hash, bytes: signed.bytes(with: transaction.sidecar))
    }

    // MARK: The nodes

    func quote(_ request: EVMQuoteRequest, for payer: Payer) async throws -> EVMQuote {
        do {
            var quote = try await nodes.withFailover { node throws(SignerError) in
                var quote = try await self.quote(request, at: node)
                quote.isDeposit = payer.isDeposit
                if quote.needsRollupFee(for: request), let sample = quote.sample(for: request) {
                    let fee = try await node.rollupFee(of: sample, from: request.address, isOfDeposit: payer.isDeposit)
                    quote.rollupFee = fee.current
                }
                return quote
            }
            if let fitting = request.fitting, let sample = quote.sample(for: request) {
                let limits = try await feeLimits(for: sample, from: payer, fitting)
                quote.feeLimitOfRule = limits.ofRule
                quote.feeLimitOfApprovals = limits.ofApprovals
            }
            return quote
        } catch let error as SignerError where error.lacksFunds {
            await noteShortage(of: request.address, for: nil)
            throw error
        }
    }

    private func quote(_ request: EVMQuoteRequest, at node: Node) async throws(SignerError) -> EVMQuote {
        let quote: EVMQuote
        do {
            quote = try await node.quote(request)
        } catch {
            if error.isOfNode, !error.isOfExecution, !error.lacksFunds { nodes.passOver(node) }
            throw error
        }
        if quote.reading.pendingCount < request.finalCount { nodes.passOver(node) }
        if let balance = quote.reading.balances[nil], let transaction = request.pricing {
            // The signer lowers a price that it manages, if the balance requires that.
            let (market, type) = (quote.reading.market, transaction.type)
            let prices = request.fitting == nil ? market.prices(forType: type) : market.currentPrices(forType: type)
            let needed = prices.most.times(max(quote.gasEstimate?.own ?? .zero, transaction.gas).low)
            if balance < needed { note(balance, of: request.address, needed: needed) }
        }
        return quote
    }

    func send(_ broadcast: Broadcast<EVMFamily>, from payer: Payer) async -> BroadcastReply {
        var reply = BroadcastReply()
        var count = 0
        do {
            try await nodes.withFailover { node throws(SignerError) in
                count += 1
                reply = await node.broadcast(broadcast.signed, mode: broadcast.mode)
                if let error = reply.error, !reply.nodeHasIt, error.nodeRejection == nil { throw error }
            }
        } catch {
            reply.error = error
        }
        reply.mayHaveSpread = count > 1
        if reply.error?.lacksFunds == true, let address = try? EthereumAddress(payer.address.bytes) {
            await noteShortage(of: address, for: broadcast.transaction)
        }
        return reply
    }

    /// All of one survey is from one node.
    func survey(_ request: EVMSurveyRequest, for payer: Payer) async throws(SignerError) -> EVMSurvey {
        try await nodes.withFailover { node throws(SignerError) in
            var survey = await node.survey(request)
            if survey.failure == nil { await node.readBlockTimes(into: &survey) }
            if let failure = survey.failure, survey.view == nil, failure.isOf(.nodeUnavailable) { throw failure }
            if survey.needsAnotherNode { nodes.passOver(node) }
            if let head = survey.view?.head ?? request.unchangedHead { nodes.note(head: head, of: node) }
            return survey
        }
    }

    static func survey(failing error: SignerError) -> EVMSurvey { EVMSurvey(failure: error) }

    func head(of node: Node) async throws(SignerError) -> Int64 { try await node.head() }

    func usedCount(of payer: Payer) async throws -> Int64 {
        let address = try EthereumAddress(payer.address.bytes)
        return try await nodes.withFailover { node throws(SignerError) in try await node.count(of: address, at: .latest)
        }
    }

    // MARK: People's terms

    static func effect(of transfer: EVMTransfer) -> [UInt8] { transfer.template.effect }

    static func money(of transfer: EVMTransfer) -> MovedAmount {
        transfer.template.tokenTransfer.map { ($0.token.bytes, $0.amount) } ?? (nil, transfer.template.value)
    }

    static func recovered(
        _ logged: LoggedTransfer, on chain: ChainName
    ) throws -> (effect: [UInt8], transfer: EVMTransfer?) {
        let transfer = try transfer(of: logged.amount, logged.token, to: logged.recipient, on: chain)
        return (effect(of: transfer), transfer)
    }

    func resolve(_ transfers: [NamedTransfer], from payer: Payer) -> [Result<EVMTransfer, SignerError>] {
        transfers.map { named in
            Result { try Self.transfer(of: named.amount, named.asset.contract, to: named.recipient, on: named.chain) }
                .mapError(SignerError.init)
        }
    }

    private static func transfer(
        of amount: Amount, _ token: Address?, to recipient: Address, on chain: ChainName
    ) throws -> EVMTransfer {
        try EVMTransfer(
            chainID: chain.evmID ?? .zero, paying: amount, of: token.map { try EthereumAddress($0.bytes) },
            to: EthereumAddress(recipient.bytes))
    }
}

// MARK: - For operators

extension EVMService {
    private var logger: Logger { context.monitor.logger }

    var shortPayers: [Address] { needs.withLock { $0.keys.map { Address(bytes: $0.bytes, text: $0.description) } } }

    func recheckShortPayers() async {
        for (address, needed) in needs.withLock({ $0 }) {
            if let balance = await balance(of: address) { note(balance, of: address, needed: needed) }
        }
    }

    /// Logs a new discrepancy between the journal and the chain.
    /// No transaction expires here.
    func isID(_ id: TransactionID, of transaction: EVMTransaction, by payer: Payer) -> Bool { false }

    func log(_ family: EVMFamily, after before: NonceLedger) {
        let ledger = family.stored
        if let missing = ledger.missing, missing != before.missing {
            logger.warning(
                "refusing payments until you run renclave payments confirm",
                metadata: ["cause": "\(family.words(for: missing))"])
        }
        let isNew = ledger.discrepancy != before.discrepancy || ledger.suspects.isEmpty != before.suspects.isEmpty
        if isNew, context.journal.isDurable, let cause = family.discrepancySentence {
            logger.warning(
                "refusing payments with an ID until the audit log explains this, or you run renclave payments confirm",
                metadata: ["cause": "\(cause)"])
        }
    }

    /// After a node has refused a transaction for lack of funds.
    private func noteShortage(of address: EthereumAddress, for transaction: EVMTransaction?) async {
        guard let balance = await balance(of: address) else { return }
        var needed = transaction?.highestFee ?? Amount(1)
        // The balance covers all that the transaction shows, so the node counts more, such as a rollup's data fee.
        if let transaction, balance >= transaction.highestFee + transaction.unsigned.value {
            // The wallet may have been funded since the refusal, so an earlier need is never raised.
            needed = needs.withLock { $0[address] } ?? balance + Amount(1)
        }
        if balance < needed { note(balance, of: address, needed: needed) }
    }

    private func note(_ balance: Amount, of address: EthereumAddress, needed: Amount) {
        // A deposit address is short until its top-up, which needs no operator.
        guard context.payers.contains(where: { $0.address.bytes == address.bytes }) else { return }
        let isShort = balance < needed
        let wasShort = needs.withLock { exchange(&$0[address], with: isShort ? needed : nil) != nil }
        guard isShort != wasShort else { return }
        logger.log(
            level: isShort ? .warning : .info,
            isShort ? "a wallet cannot pay its fees; send coins to its address" : "a wallet can pay its fees again",
            metadata: ["address": "\(address)", "balance_wei": "\(balance)", "needed_wei": "\(needed)"])
    }

    /// nil if no node tells it.
    private func balance(of address: EthereumAddress) async -> Amount? {
        try? await nodes.withFailover { node throws(SignerError) in try await node.balance(of: address, at: .latest) }
    }
}
