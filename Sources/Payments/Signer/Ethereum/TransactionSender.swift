// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import LocalServer
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// An `eth_sendTransaction`, with the account that pays.
struct TransactionOrder: Sendable {
    /// The fields of a transaction that are for the signer.
    static let ownFields = ["payment_id", "note"]

    let id: PaymentID?
    let payer: Payer
    let order: Order<EVMFamily>

    /// - Parameter key: the header `Idempotency-Key`.
    init(_ given: TransactionFields, key: String?, among accounts: Accounts, on chain: ChainIdentity) async throws {
        let named = try given["payment_id"].map { try PaymentID($0) }
        let keyed = try key.map { try PaymentID(WrittenJSON.text($0).node(named: "Idempotency-Key")) }
        if let named, let keyed, named.text != keyed.text {
            throw RequestError(
                .unknownField, "transaction.payment_id", "conflicts with the Idempotency-Key header",
                hint: "send only one of them")
        }
        id = named ?? keyed
        payer = try accounts.account(given.required("from")).payer
        let note = try given["note"]?.note()
        let transfer = try EVMTransfer(await chain.completing(given.without(Self.ownFields)))
        guard (transfer.template.type == 3) == (transfer.sidecar != nil) else {
            throw RequestError(.missingField, "transaction.blobs", "and blobVersionedHashes must be sent together")
        }
        order = Order(
            id: id?.text, note: note, transfer: transfer, effect: transfer.template.effect,
            summary: transfer.template.summary, continues: false)
    }
}

/// The payments of JSON-RPC, which serves the signer's first EVM chain.
struct TransactionSender: Sendable {
    /// How long a call waits for a node that has fallen behind for a moment.
    private static let timeToCatchUp = Duration.seconds(1)

    let chain: ChainPayments<EVMService>
    let waiter: ApprovalWaiter
    /// How long a call waits for a nonce.
    let patience: Duration

    /// `eth_sendTransaction`. While it waits, it holds no nonce.
    ///
    /// - Returns: the transaction's hash.
    func send(_ order: TransactionOrder, for client: SignerRequest.Client) async throws -> [UInt8] {
        let clock = waiter.clock
        let start = clock.instant
        var lack: SignerError?
        return try await waiter.outcome(for: client) {
            let roundStart = clock.instant
            while true {
                do throws(SignerError) {
                    let retry = EngineRequest<EVMFamily>.Retry(
                        age: clock.instant - start, awaitsApprovals: lack != nil)
                    if case .transaction(let hash) = try await request(order, retry, for: client) { return hash }
                    throw lack ?? SignerError(.failed, .internal, "The payment has no transaction.")
                } catch {
                    if error.openRequest != nil { lack = error }
                    let limit =
                        error.isOf(.noncePending)
                        ? patience : error.isOf(.needsConfirmation) && error.isTemporary ? Self.timeToCatchUp : .zero
                    guard clock.instant < roundStart + limit,
                        await waiter.pause(until: clock.instant + TimerName.engines.schedule.pause, for: client)
                    else { throw error }
                }
            }
        }
    }

    private func request(
        _ given: TransactionOrder, _ retry: EngineRequest<EVMFamily>.Retry, for client: SignerRequest.Client
    ) async throws(SignerError) -> Reply {
        if let id = given.id {
            return try await chain.request(given.order, withID: id, from: given.payer, retry, for: client).reply
        }
        let (options, now) = (chain.context.options, chain.context.clock.now)
        let comparesEqual = given.order.transfer.nonce == nil && !options.allowsEqualTransfers
        let start = now.adding(.zero - EngineSettings.periodOfEqualTransfers)
        return try await chain.ask(given.payer, for: client) { records, account, ledger in
            guard comparesEqual else {
                let repeated = try records.finalPayment(repeatedBy: given.order, account, ledger)
                return .pay(given.order, earlier: repeated, retry)
            }
            let equal: Payment<EVMFamily>? = try records.lastPaid(
                withEffect: given.order.effect, of: account.number, below: ledger.finalCount, since: start)
            return .pay(given.order, earlier: equal, retry)
        }
    }

    /// What the node says about the mined bump of a payment, if it has nothing on the hash that the client knows. A
    /// cancellation is never passed off as its payment.
    ///
    /// - Parameter method: one that takes the hash of a transaction.
    func lookUp(_ hash: [UInt8], by method: String) async throws -> JSONNode? {
        let context = chain.context
        let entry: JournalEntry<UnreadChain>? = try? await context.journal.read { try $0.entry(withTransaction: hash) }
        guard let attempts = entry?.payment.attempts, let asked = attempts.first(where: { $0.id == hash }) else {
            return nil
        }
        for attempt in attempts.reversed() where attempt.isCancellation == asked.isCancellation {
            guard let other = attempt.id, other != hash, attempt.status.receipt == nil || attempt.receipt != nil else {
                continue
            }
            let found = try await context.nodes.withFailover { node throws(SignerError) in
                try await node.call(method, .list([.data(other)]))
            }
            if let found { return found }
        }
        return nil
    }
}

extension Records {
    /// The payment that an order without an id repeats with its nonce, if that has ended.
    fileprivate func finalPayment(
        repeatedBy order: Order<EVMFamily>, _ account: AccountRow, _ ledger: NonceLedger
    ) throws -> Payment<EVMFamily>? {
        guard let nonce = order.transfer.nonce, nonce < ledger.finalCount,
            let payment = (try entry(finalIn: nonce, of: account.number) as JournalEntry<EVMFamily>?)?.payment
        else { return nil }
        return payment.effect == order.effect && payment.state.name == .mined ? payment : nil
    }
}
