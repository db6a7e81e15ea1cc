// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import LogGaps
import Networks
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentJournal
import QuotedText
import RuleAnalysis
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

/// What all deposits of a run share.
struct SweepRoute: Sendable {
    /// One of the wallets of a sweep.
    struct Party: Sendable {
        let payer: Payer
        /// nil for a deposit wallet, which the rules know by its type and data.
        var walletID: [UInt8]?
    }

    /// Far longer than a transaction on Solana or Tron can be mined.
    private static let lifetimeOfTopUp = Duration.seconds(3600)
    private static let mostSurveys = 8

    let order: SweepOrder
    let chain: any PayingChain
    let names: ChainNames
    let asset: Currency
    let minimum: Amount
    /// The signer with the deposit wallets, and the one that pays the top-ups.
    let mover: SignerClient
    let funder: SignerClient
    private let payments: Payments
    private let recipient: Party
    private var gasSource: Party?

    init(_ order: SweepOrder, _ terms: PaymentTerms, through client: SignerClient) async throws {
        let chain = terms.payments.chains[0]
        do {
            try terms.payments.journal.requireDurable()
            let name = try await client.patience.retrying { try await chain.context.nodes.chain() }
            names = try await terms.rules.names(on: name)
        } catch let error as SignerError {
            throw CommandFailure.failed(error.sentence, hint: error.hint)
        }
        let assets = names.currencies.filter { $0.symbol == order.symbol }
        guard assets.count == 1 else {
            throw CommandFailure.failed(
                "The rules have no asset \(order.symbol.quoted) on \(names.chain).",
                hint: "Members can add it with: renclave rules add deposits")
        }
        asset = assets[0]
        let usualMinimum = Self.isStablecoin(asset, on: names.chain) ? "1" : "0"
        guard let minimum = Amount(order.minimum ?? usualMinimum, decimals: asset.decimals) else {
            throw CommandFailure.misuse("--min must be a number with at most \(asset.decimals) decimal places.")
        }
        self.order = order
        self.chain = chain
        self.minimum = minimum
        payments = terms.payments
        mover = client
        funder = order.gasSigner ?? client
        recipient = try await Self.party(order.destination, on: names.chain, chain.context.client)
        if let gas = order.gasSource { gasSource = try await Self.party(gas, on: names.chain, chain.context.client) }
    }

    /// Imports the top-ups of other journals, unless a running signer pays them, which has done that.
    func importTopUps() async {
        guard gasSource != nil, order.gasSigner == nil else { return }
        _ = await payments.readings.firstReport(in: payments.journal.term)
    }

    var clock: any SignerClock { chain.context.clock }

    /// Whether only the audit log has this top-up, and it can't change a balance any more. Then only its ID matters,
    /// and a node may not even know its outcome.
    func isFromEarlierJournal(_ topUp: ReportedPayment) async throws -> Bool {
        guard order.gasSigner == nil, let id = topUp.id,
            let payment = try await payments.report(withID: PaymentID(id))?.payment, payment.caller == nil
        else { return false }
        // A transaction with a nonce never expires, so it counts while the signer waits for its outcome.
        if names.chain.evmID != nil, topUp.state == .waiting { return false }
        return topUp.isFinal || clock.now.hasReached(payment.created.adding(Self.lifetimeOfTopUp))
    }

    /// For `--confirm`. It reads the audit log only if the deposit can't send without that, and never vouches for a
    /// named wallet's part of the log.
    func confirm(_ deposit: Payer) async throws {
        do {
            _ = try await chain.confirm(deposit, lacking: nil)
        } catch let error as SignerError where error.circumstance == .restoredJournal {
            guard chain.context.isExempt(deposit) else { throw error }
            let readings = chain.context.readings(for: deposit)
            let missing = readings.status.report?.missingIDs ?? []
            try await payments.followed(through: readings).confirmLog(accepting: Set(missing))
            _ = try await chain.confirm(deposit, lacking: nil)
        }
    }

    var destination: Address { recipient.payer.address }

    private static func isStablecoin(_ asset: Currency, on chain: ChainName) -> Bool {
        guard let contract = asset.contract?.description,
            let known = KnownChain.find(chain.network, on: chain.evmID.map(ChainID.number))
        else { return false }
        return known.tokens.contains { $0.contract == contract }
            || known.peggedDecimals(of: asset.symbol) == asset.decimals
    }

    private static func party(
        _ wallet: SweepOrder.Wallet, on chain: ChainName, _ client: WalletClient
    ) async throws -> Party {
        guard let address = chain.address(written: wallet.address) else { throw CommandFailure.forged }
        let path = wallet.source.isImportedKey ? nil : chain.network.defaultPath
        let payer = Payer(address: address, network: chain.network, wallet: wallet.source, path: path)
        if let known = try await client.walletID(of: payer) { return Party(payer: payer, walletID: known) }
        // A rule can also list a derived wallet by its ID, which only a caller that may use the wallet is told.
        return Party(payer: payer, walletID: try? await client.names(of: wallet.source).identifier)
    }

    func requireGasSource() throws(CommandFailure) -> Party {
        guard let gasSource else {
            throw .failed(
                "The deposit wallet doesn't have enough coins for the fee. Use --gas-from to specify a wallet that "
                    + "pays it.")
        }
        return gasSource
    }

    func pay(topUp id: String, of amount: Amount, to deposit: Payer) async throws {
        let source = try requireGasSource().payer.address.description
        do {
            _ = try await funder.pay(
                id, names.coin.text(amount), to: deposit.address.description,
                of: .derived(type: order.seedType, data: deposit.wallet.seedData ?? ""), from: source, on: names.chain)
        } catch let refusal as SignerRefusal where refusal.needsConfirmation {
            // `--confirm` is no way out, because it covers only the deposits.
            let hint = refusal.hint(at: clock.now).map { " Hint: For the wallet of --gas-from, \($0)" } ?? ""
            throw CommandFailure.failed(refusal.sentence + hint)
        }
    }

    // MARK: Numbers

    func moveID(_ number: Int, of deposit: Payer) -> String {
        SweepScope.idPrefix(for: deposit.address, of: asset.symbol, on: names.chain) + "\(number)"
    }

    /// The last sweep, or the one after it if that is final. The numbers have no gaps, so it bisects.
    func currentNumber(of deposit: Payer) async throws -> Int {
        var (known, unknown) = (0, 1)
        while try await mover.find(moveID(unknown, of: deposit)) != nil { (known, unknown) = (unknown, 2 * unknown) }
        while unknown - known > 1 {
            let middle = (known + unknown) / 2
            if try await mover.find(moveID(middle, of: deposit)) == nil { unknown = middle } else { known = middle }
        }
        guard known > 0 else { return 1 }
        var last = try await mover.show(moveID(known, of: deposit))
        // No signer has watched it since the last run.
        for _ in 0..<Self.mostSurveys where !last.isFinal {
            let isUpToDate = try await chain.lookUpMore(for: deposit)
            last = try await mover.show(moveID(known, of: deposit))
            if isUpToDate { break }
        }
        return last.isOver ? known + 1 : known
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
        guard order.gasSigner != nil else { return PricedStep(use: use, caller: own) }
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
        return SweepAdmission(forecast: RulesForecast(rules, holder: holder), symbol: asset.symbol)
    }
}
