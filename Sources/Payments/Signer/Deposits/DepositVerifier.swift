// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import NodeAccess
import PaymentJournal
import Primitives
import SignerAPI
import Synchronization
import TextFormats

/// Confirms one chain's stored deposits with the enclave's proofs and the node, so that the journal can't invent one.
final class DepositVerifier: Sendable {
    /// What has become of a stored deposit.
    enum Verdict: Sendable {
        case confirmed(ReportedDeposit)
        /// The enclave or the node contradicts it, or can never confirm it.
        case refused(String)
        /// One of them is away.
        case postponed(String)

        func required() throws(SignerError) -> ReportedDeposit {
            switch self {
            case .confirmed(let deposit): return deposit
            case .refused(let sentence):
                throw SignerError(.depositUnverified, sentence, hint: "see docs/operating/deposit-alerts.md")
            case .postponed(let sentence):
                throw SignerError(
                    .depositUnverified, "A deposit can't be verified now. \(sentence)", hint: "try again", mayPass: true
                )
            }
        }
    }

    private static let mostRemembered = 50_000
    private static let width = 8

    private let chain: DepositChain
    /// The seed data of the deposits that this process has confirmed, by a hash of all that it has compared.
    private let confirmed = Mutex<[[UInt8]: String]>([:])
    /// The deposits from before `--deposits-since` that this process has been asked to offer.
    private let released = Mutex<Set<DepositID>>([])

    init(of chain: DepositChain) { self.chain = chain }

    /// Whether the backend's own scanner may have booked it, under another ID.
    private func predatesWatch(_ deposit: BookedDeposit) -> Bool {
        deposit.time < chain.wallets.options.since.milliseconds
    }

    /// The chain confirms an older deposit too, so the journal's word isn't enough to offer it.
    func noteRelease(of deposit: BookedDeposit) {
        guard predatesWatch(deposit) else { return }
        released.withLock { _ = $0.insert(deposit.id) }
        chain.wallets.forgeries.remove(deposit.id.bytes)
    }

    /// Whether the journal offers an older deposit whose release this process hasn't seen. That raises the alert.
    func lacksRelease(_ stored: StoredDeposit) -> Bool {
        let deposit = stored.deposit
        guard deposit.state == .received, predatesWatch(deposit), released.withLock({ !$0.contains(deposit.id) })
        else { return false }
        let sentence =
            "\(deposit.id) is older than --deposits-since, and hasn't been released since the signer's start. "
            + "If the backend has never booked it, run renclave deposits release."
        chain.wallets.forgeries.add(deposit.id.bytes, on: stored.holding.chain, sentence)
        return true
    }

    /// In the order of the deposits.
    ///
    /// - Parameter asksNode: false postpones those that aren't confirmed yet.
    func verdicts(on deposits: [StoredDeposit], asksNode: Bool, in watch: WatchedWallets.Watch) async -> [Verdict] {
        // Each further call would wait for a node that hangs.
        let outages = Mutex(asksNode ? 0 : Self.width)
        return await deposits.concurrentMap(width: Self.width) { [self] stored in
            do {
                let isUp = outages.withLock { $0 < Self.width }
                return try await verdict(on: stored, in: watch) { () async -> ChainReading<[HoldingTransfer]> in
                    guard isUp else { return .failure(.failed(ChainReader.Failure("The node keeps failing."))) }
                    let reading = await transfers(of: stored)
                    if case .failure(.failed(let failure)) = reading {
                        outages.withLock { $0 += failure.isRefusal ? 0 : 1 }
                    }
                    return reading
                }
            } catch {
                return .postponed(SignerError(error).sentence)
            }
        }
    }

    /// For a deposit that a client has named, to decide about it. Only a node that contradicts it stops that, because
    /// a hold can outlast a node's history.
    func describe(_ stored: StoredDeposit, in watch: WatchedWallets.Watch) async throws -> ReportedDeposit {
        let found = try await verdict(on: stored, in: watch) {
            guard !chain.facts.isDown, case .success(let shown) = await transfers(of: stored) else { return nil }
            return .success(shown)
        }
        return try found.required()
    }

    private func transfers(of stored: StoredDeposit) async -> ChainReading<[HoldingTransfer]> {
        await chain.source(on: stored.holding.chain).transfers(
            of: stored.holding, in: stored.deposit.transaction, near: stored.deposit.block)
    }

    /// - Parameter read: returns nil to verify only the wallet.
    private func verdict(
        on stored: StoredDeposit, in watch: WatchedWallets.Watch, read: () async -> ChainReading<[HoldingTransfer]>?
    ) async throws -> Verdict {
        let (holding, deposit, digest) = (stored.holding, stored.deposit, stored.digest)
        var rules = chain.facts.rules
        if rules == nil { rules = try await chain.rules() }
        guard let asset = rules?.assets.first(where: { $0.contract == holding.token }) else {
            return .refused("The rules don't have the token of \(deposit.id), which is \(holding.token).")
        }
        if let data = confirmed.withLock({ $0[digest] }) { return .confirmed(ReportedDeposit(stored, data, asset)) }
        guard let data = try await chain.wallets.data(at: holding.address, on: holding.chain, in: watch) else {
            return forged(stored, "No watched wallet has the address of \(deposit.id), which is \(holding.address).")
        }
        let transaction = holding.chain.text(of: deposit.transaction)
        switch await read() {
        case nil: break
        case .success(let transfers)?:
            guard deposit.isConfirmed(by: transfers, to: holding) else {
                return forged(stored, "The node doesn't show \(deposit.id) in the transaction \(transaction).")
            }
            chain.wallets.forgeries.remove(digest)
            confirmed.withLock { confirmed in
                if confirmed.count >= Self.mostRemembered { confirmed = [:] }
                confirmed[digest] = data
            }
        case .failure(.pruned)?:
            let sentence = "The node has pruned the transaction \(transaction) of \(deposit.id). Add one that has it."
            if deposit.state == .received { chain.wallets.forgeries.add(digest, on: holding.chain, sentence) }
            return .refused(sentence)
        case .failure(let unread)?: return .postponed(unread.sentence)
        }
        return .confirmed(ReportedDeposit(stored, data, asset))
    }

    private func forged(_ stored: StoredDeposit, _ sentence: String) -> Verdict {
        chain.wallets.forgeries.add(stored.digest, on: stored.holding.chain, sentence)
        if stored.deposit.isOpen { chain.update { _ = $0.suspects.insert(stored.holding) } }
        return .refused(sentence)
    }
}

extension StoredDeposit {
    fileprivate var digest: [UInt8] {
        let fields =
            [deposit.id.bytes, deposit.transaction, holding.address.bytes, holding.token.bytes, deposit.amount.bytes]
            + deposit.senders.map(\.bytes)
        let text = "\(deposit.block) \(deposit.time) \(fields.map { Hex.encode($0) }.joined(separator: " "))"
        return SHA256.digest(Array(text.utf8))
    }
}

extension ReportedDeposit {
    fileprivate init(_ stored: StoredDeposit, _ data: String, _ asset: Currency) {
        let (holding, deposit) = (stored.holding, stored.deposit)
        self.init()
        id = deposit.id.description
        self.data = data
        number = CustomerNumber.of(seedData: data)
        chainWord = holding.chain.word
        chainID = holding.chain.id
        address = holding.address.description
        amount = asset.text(deposit.amount)
        quantity = deposit.amount.text(decimals: asset.decimals)
        symbol = asset.symbol
        token = holding.token.description
        from = deposit.senders.map(\.description)
        transaction = holding.chain.text(of: deposit.transaction)
        block = deposit.block
        blockTime = Moment(milliseconds: deposit.time).rfc3339
        setState(of: deposit)
    }

    mutating func setState(of deposit: BookedDeposit) {
        state =
            switch deposit.state {
            case .received: .received
            case .held: .held
            case .credited: .credited
            case .swept: .swept
            case .tooSmall: .tooSmall
            }
        sweep = deposit.sweep?.paymentID
    }
}
