// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import Networks
import Protocol
import Rules
import TextFormats
import Wallets

/// Compares a list of payments with the journal, the rules, the balances and the budgets. The node is asked once for
/// each asset, however long the list is.
struct ListCheck {
    private typealias Currency = ChainNames.Currency

    /// What the journal knows of a row.
    private enum Row {
        case invalid(SignerError)
        /// With its record, if it was asked for before.
        case toPay(PaymentTerms.Entry, PaymentReport?)
        /// It is signed or cancelled, so asking again changes nothing.
        case settled(PaymentTerms.Entry, PaymentReport)
    }

    /// The gas and the prices of the first payment of an asset, which stand for those of the others.
    private struct Costs {
        let sample: EthereumTransaction
        /// False if the node expects the payment to fail, as it does when the balance is short.
        let isEstimated: Bool
    }

    let terms: PaymentTerms
    let account: Accounts.Account
    let rules: SigningRules
    let names: ChainNames
    let chainID: Amount

    private var payments: Payments { terms.payments }

    func answer(for entries: [Result<PaymentTerms.Entry, SignerError>]) async throws -> WrittenJSON {
        let rows = try await rows(entries)
        var (transfers, hasNewIDs): ([Transfer], Bool) = ([], false)
        for case .toPay(let entry, let earlier) in rows {
            transfers.append(entry.transfer)
            hasNewIDs = hasNewIDs || earlier == nil
        }
        var costs: [Currency: Costs] = [:]
        for transfer in transfers where costs[transfer.asset] == nil {
            costs[transfer.asset] = try await self.costs(of: transfer)
        }
        let holder = rules.budgets.isEmpty ? nil : try await terms.rules.runs().holder
        var forecast = RulesForecast(rules, caller: terms.caller ?? "", holder: holder)
        let walletID = try await payments.accounts.walletID(of: account)
        let written = try rows.map { row -> WrittenJSON in
            switch row {
            case .invalid(let error): return .object([("error", error.body)])
            case .settled(let entry, let payment): return Self.json(entry.transfer, payment, nil)
            case .toPay(let entry, let earlier):
                let use = try use(of: entry.transfer, like: costs[entry.transfer.asset]?.sample, walletID: walletID)
                return Self.json(entry.transfer, earlier, forecast.add(use))
            }
        }
        let obstacle = hasNewIDs ? await obstacle() : nil
        let (totals, fees) = try await (totals(of: transfers), fees(of: transfers, costs))
        return .object([
            ("chain_id", .text("\(chainID)")), ("from", .text(account.address.description)),
            ("rules_version", WrittenJSON(.number(rules.version))), ("payments", .list(written)), ("totals", totals),
            ("fees", fees), ("budgets", forecast.budgets), ("obstacle", obstacle?.body),
        ])
    }

    // MARK: The journal

    private func rows(_ entries: [Result<PaymentTerms.Entry, SignerError>]) async throws -> [Row] {
        let earlier = try await payments.earlier(entries.compactMap { try? $0.get().order })
        var reports = try await payments.journal.read { records in
            try earlier.map { result -> Result<PaymentReport?, SignerError> in
                switch result {
                case .success(let payment):
                    .success(
                        try payment.map { try PaymentReport($0, in: records, caller: payments.accounts.caller) })
                case .failure(let conflict): .failure(conflict)
                }
            }
        }[...]
        return entries.map { entry in
            do throws(SignerError) {
                let entry = try entry.get()
                guard let report = try reports.removeFirst().get() else { return .toPay(entry, nil) }
                let isSettled = report.payment.isSigned || report.payment.state == .cancelled
                return isSettled ? .settled(entry, report) : .toPay(entry, report)
            } catch {
                return .invalid(error)
            }
        }
    }

    /// Why the signer takes no new ids.
    private func obstacle() async -> SignerError? {
        do {
            try await payments.requireNewIDs(from: account)
            return nil
        } catch {
            return SignerError(error)
        }
    }

    private static func json(
        _ transfer: Transfer, _ payment: PaymentReport?, _ outcome: RulesForecast.Outcome?
    )
        -> WrittenJSON
    {
        .object([
            ("to", .text(transfer.receiver.description)), ("name", transfer.name.map(WrittenJSON.text)),
            ("amount", .text(transfer.asset.text(transfer.amount))),
            ("forecast", outcome.map { .text($0.reason?.rawValue ?? "permitted") }),
            ("explanation", outcome?.explanation.map(WrittenJSON.text)), ("payment", payment?.json),
        ])
    }

    // MARK: The rules

    private func use(of transfer: Transfer, like sample: EthereumTransaction?, walletID: [UInt8]?) throws -> WalletUse {
        let costs: WrittenJSON.Members = [
            ("gas", .quantity(sample?.gas ?? .zero)), ("gasPrice", .quantity(sample?.price ?? .zero)),
        ]
        let request = SigningRequest(
            .transaction, try fields(of: transfer, costs), on: Accounts.network, path: account.path)
        var use = WalletUse(origin: account.wallet.origin, walletID: walletID, .sign(try request.read().intent))
        use.isImported = account.wallet.isImportedKey
        use.hasPassphrase = use.origin != nil && account.wallet.passphrase != nil
        return use
    }

    private func fields(of transfer: Transfer, _ more: WrittenJSON.Members = []) throws -> JSONNode {
        let call = transfer.call
        let members: WrittenJSON.Members = [
            ("chainId", .quantity(chainID)), ("nonce", .quantity(.zero)), ("to", .data(call.to.bytes)),
            ("value", .quantity(call.value)), ("data", .data(call.data)),
        ]
        return try WrittenJSON.object(members + more).node(named: "transaction")
    }

    // MARK: The node

    private func costs(of transfer: Transfer) async throws -> Costs {
        func filled(_ more: WrittenJSON.Members) async throws -> EthereumTransaction {
            let given = try TransactionFields(fields(of: transfer, more))
            return try await payments.node.fillingCosts(of: given, from: account.address).transaction()
        }
        do {
            return Costs(sample: try await filled([]), isEstimated: true)
        } catch let error as SignerError where error.isOfNode {
            return Costs(sample: try await filled([("gas", .quantity(Node.gasOfPayment))]), isEstimated: false)
        }
    }

    private func totals(of transfers: [Transfer]) async throws -> WrittenJSON {
        var totals: [WrittenJSON] = []
        for (asset, group) in Dictionary(grouping: transfers, by: \.asset).sorted(by: { $0.key.symbol < $1.key.symbol })
        {
            let (sum, balance) = (group.map(\.amount).reduce(.zero, +), try await balance(of: asset))
            totals.append(Self.comparison(sum, with: balance, of: asset))
        }
        return .list(totals)
    }

    /// The highest fees, against the coins that the payments leave; nil without an estimate.
    private func fees(of transfers: [Transfer], _ costs: [Currency: Costs]) async throws -> WrittenJSON? {
        guard !costs.isEmpty, costs.values.allSatisfy(\.isEstimated) else { return nil }
        let each = costs.mapValues { $0.sample.highestFee }
        let fees = transfers.compactMap { each[$0.asset] }.reduce(.zero, +)
        let paid = transfers.map(\.call.value).reduce(.zero, +)
        return Self.comparison(fees, with: try await balance(of: names.coin).reduced(by: paid), of: names.coin)
    }

    private static func comparison(_ amount: Amount, with balance: Amount, of asset: Currency) -> WrittenJSON {
        .object([
            ("amount", .text(asset.text(amount))), ("balance", .text(asset.text(balance))),
            ("enough", WrittenJSON(.bool(amount <= balance))),
        ])
    }

    private func balance(of asset: Currency) async throws -> Amount {
        guard let token = asset.contract else { return try await payments.node.balance(of: account.address) }
        let call = WrittenJSON.object([
            ("from", .text(account.address.description)), ("to", .text(token.description)),
            ("data", .data(Transfer.balanceSelector + Amount(bytes: account.address.bytes).word)),
        ])
        let result = try await payments.node.call("eth_call", .list([call, .text("latest")]))
        guard let word = try? result?.hex(count: 32) else {
            throw SignerError(
                .nodeUnavailable, "The contract of \(asset.symbol) tells no balance on chain \(chainID).",
                hint: "compare its \"contract\" and \"chain_id\" in the rules with the node's chain")
        }
        return Amount(bytes: word)
    }
}
