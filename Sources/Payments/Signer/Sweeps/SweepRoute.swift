// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import Networks
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentJournal
import QuotedText
import Rules
import Session
import SignerAPI
import SignerClient
import TextFormats
import Timing
import Wallets

/// A top-up or a move, as the rules would see it.
struct PricedStep: Sendable {
    let use: WalletUse
    let caller: String
    /// How much its fee may rise before it is signed.
    var feeMargin = Amount.zero
}

extension RulesForecast: SweepForecast {
    mutating func add(_ step: PricedStep) -> Outcome { add(step.use, by: step.caller, feeMargin: step.feeMargin) }
}

/// What all deposits of a job share.
struct SweepRoute: Sendable {
    /// One of the wallets of a sweep.
    struct Party: Sendable {
        let payer: Payer
        /// nil for a deposit wallet, which the rules know by its type and data.
        var walletID: [UInt8]?
    }

    /// Far longer than a transaction on Solana or Tron can be mined.
    private static let lifetimeOfTopUp = Duration.seconds(3600)

    let order: SweepOrder
    let seedType: String
    let chain: any PayingChain
    let names: ChainNames
    let asset: Currency
    let minimum: Amount
    let patience: NodePatience
    /// Whether anyone still waits for the job.
    let isWanted: @Sendable () -> Bool
    /// Set if the signer sweeps by itself: the most for each address's new move.
    var parts: [Address: Amount]?
    private let terms: PaymentTerms
    private let recipient: Party
    private let gasSource: Party?

    /// Refuses an order that can't work.
    init(
        _ order: SweepOrder, _ terms: PaymentTerms, patience: NodePatience, isWanted: @escaping @Sendable () -> Bool
    ) async throws {
        if let caller = order.caller, caller != terms.payments.caller {
            throw RequestError(.outOfRange, field: "caller", message: "The signer has another caller.")
        }
        try terms.payments.journal.requireDurable()
        _ = try terms.payments.journal.requireTerm()
        let rules = try await terms.rules.recent()
        let chain = try await order.payingChain(among: terms, under: rules)
        let names = terms.rules.names(on: try await chain.context.nodes.chain(), in: rules)
        try order.requireRuleForType(among: rules, on: names.chain.network)
        let destination = try order.wallet(named: order.to, in: rules, on: names.chain.network)
        let gasWallet = try order.gasFrom.map { try order.wallet(named: $0, in: rules, on: names.chain.network) }
        let asset = try order.asset(among: names)
        let usualMinimum = asset.isStablecoin(on: names.chain) ? "1" : "0"
        guard let minimum = Amount(order.minimum ?? usualMinimum, decimals: asset.decimals) else {
            throw RequestError(
                .outOfRange, field: "min",
                message: "--min must be a number with at most \(asset.decimals) decimal places.")
        }
        var gasSource: Party?
        if let gasWallet {
            let party = try await Self.party(gasWallet, on: names.chain, chain.context.client)
            let isOwn = chain.context.payers.contains { $0.address == party.payer.address }
            guard isOwn || chain.context.options.topUpSigner != nil else {
                throw SignerError(
                    .unknownAccount, "The wallet of --gas-from isn't one of the signer's wallets.",
                    hint: "name one of those, or add this one to the renclave signer command line")
            }
            gasSource = party
        }
        recipient = try await Self.party(destination, on: names.chain, chain.context.client)
        self.gasSource = gasSource
        self.order = order
        self.chain = chain
        self.names = names
        self.asset = asset
        self.minimum = minimum
        self.patience = patience
        self.isWanted = isWanted
        self.terms = terms
        seedType = order.depositType
    }

    var clock: any SignerClock { chain.context.clock }

    private var topUpSigner: SignerClient? { chain.context.options.topUpSigner }

    /// Whether the job may still wait, and begin sweeps.
    var hasTime: Bool { patience.timeLeft > .zero && isWanted() }

    /// With its proven address. It has no engine yet.
    func deposit(_ data: String) async throws -> Payer {
        try await Self.payer(WalletSource(seedType: seedType, seedData: data), on: names.chain, chain.context.client)
    }

    var destination: Address { recipient.payer.address }

    private static func payer(_ wallet: WalletSource, on chain: ChainName, _ client: WalletClient) async throws -> Payer
    {
        let text = try await client.firstAddress(of: wallet, on: chain.network)
        guard let address = chain.address(written: text) else { throw CommandFailure.forged }
        let path = wallet.isImportedKey ? nil : chain.network.defaultPath
        return Payer(address: address, network: chain.network, wallet: wallet, path: path)
    }

    private static func party(_ wallet: WalletSource, on chain: ChainName, _ client: WalletClient) async throws -> Party
    {
        let payer = try await Self.payer(wallet, on: chain, client)
        if let known = try await client.walletID(of: payer) { return Party(payer: payer, walletID: known) }
        // A rule can also list a derived wallet by its ID, which only a caller that may use the wallet is told.
        return Party(payer: payer, walletID: try? await client.names(of: wallet).identifier)
    }

    func requireGasSource() throws(CommandFailure) -> Party {
        guard let gasSource else {
            throw .failed(
                "The deposit wallet doesn't have enough coins for the fee. Use --gas-from to specify a wallet that "
                    + "pays it.")
        }
        return gasSource
    }

    // MARK: Paying

    func pay(topUp id: SweepID, of amount: Amount, to deposit: Payer, note: String?) async throws {
        let source = try requireGasSource().payer
        let wallet = OwnWallet.derived(type: seedType, data: deposit.wallet.seedData ?? "")
        do {
            try await pay(id, names.coin.text(amount), from: source, to: deposit.address, of: wallet, note: note)
        } catch let refusal as SignerRefusal where refusal.needsConfirmation {
            let hint = refusal.hint(at: clock.now).map { " Hint: For the wallet of --gas-from, \($0)" } ?? ""
            throw CommandFailure.failed(refusal.sentence + hint)
        }
    }

    func pay(move id: SweepID, of amount: Amount, from deposit: Payer, note: String?) async throws {
        try await pay(id, asset.text(amount), from: deposit, to: destination, of: .named(order.to), note: note)
    }

    /// As `POST payments` does.
    private func pay(
        _ id: SweepID, _ amount: String, from sender: Payer, to address: Address, of wallet: OwnWallet, note: String?
    ) async throws {
        let payment = PaymentOrder {
            $0.terms.id = id.text
            $0.terms.to = address.description
            $0.terms.amount = amount
            $0.terms.chain = names.chain.word
            $0.terms.note = note
            $0.from = sender.address.description
            $0.toWallet = wallet
        }
        if id.topUp > 0, let topUpSigner {
            _ = try await topUpSigner.pay(payment)
            return
        }
        do {
            _ = try await patience.retrying { try await terms.submit(payment, from: sender.isDeposit ? sender : nil) }
        } catch {
            throw SignerRefusal(SignerError(error))
        }
    }

    /// Lets a command's signer continue a step that an earlier sweep has left open.
    func resume(_ step: ReportedPayment?, of deposit: Payer) {
        guard let step, step.isOpen, let id = step.id else { return }
        let senders = [deposit] + (gasSource.map { [$0.payer] } ?? [])
        for sender in senders where sender.address.description == step.from { chain.give([id], to: sender) }
    }

    // MARK: The journal

    private var payments: Payments { terms.payments }

    /// Imports the top-ups of other journals, as far as the log can be read.
    func readAuditLog() async {
        // Each wallet reports a failure, when it requires the reading.
        if (try? await isWatched) == true { try? await chain.context.sweepLog.read(after: clock.instant) }
        if !payments.accounts.isEmpty { _ = await payments.readings.ask(.read(after: clock.instant, .nothing)) }
    }

    /// See ``SweepID/deposit``.
    func name(of deposit: Payer) -> String { "sweep:\(names.chain.word):\(asset.symbol):\(deposit.address)" }

    func history(of deposit: Payer) async throws -> SweepHistory {
        let name = name(of: deposit)
        var steps: [SweepID] = []
        var others: [SweepID] = []
        for (id, sender) in try await payments.journal.read({ try $0.sweepIDs(of: name) }) {
            if id.topUp > 0 || sender == deposit.address.bytes { steps.append(id) } else { others.append(id) }
        }
        if let topUpSigner, asset.contract != nil {
            let listed = try await topUpSigner.list(PaymentSelection(idPrefix: "\(name):"))
            let ids = listed.reversed().compactMap { $0.id.flatMap { SweepID($0) } }
            steps += ids.filter { $0.deposit == name && $0.topUp > 0 && !steps.contains($0) }
        }
        return SweepHistory(steps: steps, others: others)
    }

    func find(_ id: SweepID) async throws -> ReportedPayment? {
        if id.topUp > 0, let topUpSigner { return try await topUpSigner.find(id.text) }
        return try await payments.report(withID: PaymentID(id.text))?.reported
    }

    /// The number of the sweep to continue; nil if the next one is new.
    ///
    /// - Parameter record: nil unless the address is watched.
    func unfinishedSweep(in history: SweepHistory, _ record: HoldingRecord?, of deposit: Payer) async throws -> Int64? {
        if let record {
            let move = record.unfinished.flatMap { SweepID($0.id) }
            if let move, move.deposit == name(of: deposit) { return move.number }
        } else if let move = history.lastMove, try await !isOver(move, of: deposit) {
            return move.number
        }
        guard let topUp = history.topUpWithoutMove else { return nil }
        // Another journal can have the move of an old top-up, and of a paid one that this journal didn't request.
        if let report = try await payments.report(withID: PaymentID(topUp.text)), report.payment.caller != nil {
            return report.payment.isFinal && isOld(report) ? nil : topUp.number
        }
        guard let state = try await topUpSigner?.find(topUp.text)?.state else { return nil }
        return [.waiting, .rejected, .sent, .stuck].contains(state) ? topUp.number : nil
    }

    private func isOver(_ move: SweepID, of deposit: Payer) async throws -> Bool {
        do {
            // Perhaps no signer has followed it since the last sweep.
            try await chain.lookUp(for: deposit) { try await find(move)?.isFinal == false }
        } catch let error as SignerError where error.isOf(.addressInUse) {
            // That signer is following it.
        }
        guard let last = try await find(move) else { return true }
        // No reading of the log will explain a deposit's nonce, but its balance shows what is left to sweep.
        return last.isOver || deposit.isDeposit && last.state == .outcomeUnknown
    }

    private func isOld(_ topUp: PaymentReport) -> Bool {
        clock.now.hasReached(topUp.payment.created.adding(Self.lifetimeOfTopUp))
    }

    /// nil if another journal has requested this top-up, and it can't change a balance any more. Then only its ID
    /// matters, and a node may not even know its outcome.
    func find(topUp id: SweepID, forSweep number: Int64?) async throws -> ReportedPayment? {
        if let topUpSigner {
            guard let topUp = try await topUpSigner.find(id.text), topUp.symbol == names.coin.symbol else { return nil }
            let hasEnded = topUp.isOver || topUp.state == .outcomeUnknown
            return hasEnded && id.number != number ? nil : topUp
        }
        guard let report = try await payments.report(withID: PaymentID(id.text)) else { return nil }
        let topUp = report.reported
        // A client can have given its ID to another payment.
        guard topUp.symbol == names.coin.symbol else { return nil }
        guard report.payment.caller == nil else { return topUp }
        // A transaction with a nonce never expires, so it counts while the signer waits for its outcome.
        if names.chain.evmID != nil, topUp.state == .waiting { return topUp }
        return topUp.isFinal || isOld(report) ? nil : topUp
    }

    // MARK: Pricing

    func transfer(of amount: Amount, from deposit: Payer) async throws -> any ResolvedTransfer {
        let named = NamedTransfer(chain: names.chain, recipient: destination, name: nil, amount: amount, asset: asset)
        return try await chain.resolve([named], from: deposit)[0].get()
    }

    func move(_ content: WrittenJSON, from deposit: Payer) throws -> PricedStep {
        PricedStep(use: try use(content, from: Party(payer: deposit), to: recipient), caller: chain.context.caller)
    }

    func topUp(of amount: Amount, for deposit: Payer) async throws -> PricedStep {
        let source = try requireGasSource()
        let named = NamedTransfer(
            chain: names.chain, recipient: deposit.address, name: nil, amount: amount, asset: names.coin)
        let transfer = try await chain.resolve([named], from: source.payer)[0].get()
        let use = try use(transfer.content(await transfer.feeSample()), from: source, to: Party(payer: deposit))
        let own = chain.context.caller
        guard topUpSigner != nil else { return PricedStep(use: use, caller: own) }
        // A running signer doesn't tell its caller. If it has another, the enclave refuses before any gas is sent.
        let rules = try await chain.context.rules.recent()
        let callers = [own] + Set(rules.rules.flatMap(\.callers.names)).sorted()
        let permitted = callers.compactMap { name in rules.match(use, by: name).map { (name: name, rule: $0.rule) } }
        return PricedStep(use: use, caller: permitted.min { $0.rule.approvals < $1.rule.approvals }?.name ?? own)
    }

    private func use(_ content: WrittenJSON, from sender: Party, to recipient: Party) throws -> WalletUse {
        var use = try sender.payer.use(signing: content, walletID: sender.walletID)
        use.judgedAt = clock.now
        guard let intent = use.intent,
            let own = OwnRecipient(
                origin: recipient.payer.wallet.origin, walletID: recipient.walletID ?? [],
                address: recipient.payer.address, paidBy: intent)
        else { return use }
        use.ownRecipient = own
        return use.with(own.named(in: intent))
    }

    /// With the budgets as they are now.
    func admission() async throws -> SweepAdmission<RulesForecast> {
        let rules = try await chain.context.rules.recent()
        let holder = rules.budgets.isEmpty ? nil : try await chain.context.rules.runs().holder
        return SweepAdmission(
            forecast: RulesForecast(rules, holder: holder), symbol: asset.symbol, isAutomatic: parts != nil)
    }
}
