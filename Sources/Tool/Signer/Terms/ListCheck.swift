// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import Networks
import Protocol
import Rules
import Session
import TextFormats
import Wallets

/// Compares a list of payments with the journal, the rules, the balances and the budgets. The node is asked once for
/// each asset, however long the list is.
struct ListCheck: Sendable {
    private typealias Currency = ChainNames.Currency

    /// What the journal knows of a row. Only written JSON is kept of its payment, because a list can be long.
    private enum Row {
        case invalid(SignerError)
        /// With its payment, if it was requested before.
        case toPay(NamedTransfer, earlier: WrittenJSON?)
        /// It is signed or cancelled, so a request changes nothing.
        case settled(PaymentSummary, WrittenJSON)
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

    func answer(for nodes: [JSONNode]) async throws -> WrittenJSON {
        let rows = try await rows(nodes)
        var (transfers, hasNewIDs): ([NamedTransfer], Bool) = ([], false)
        for case .toPay(let transfer, let earlier) in rows {
            transfers.append(transfer)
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
            case .settled(let summary, let payment): return Self.json(summary, token: nil, payment, nil)
            case .toPay(let transfer, let earlier):
                let use = try use(of: transfer, like: costs[transfer.asset]?.sample, walletID: walletID)
                return Self.json(transfer.summary, token: transfer.asset.contract, earlier, forecast.add(use))
            }
        }
        let obstacle = transfers.isEmpty ? nil : await obstacle(hasNewIDs: hasNewIDs)
        let (totals, fees) = try await (totals(of: transfers), fees(of: transfers, costs))
        return .object([
            ("chain_id", .text("\(chainID)")), ("from", .text(account.address.description)),
            ("rules_version", WrittenJSON(.number(rules.version))), ("payments", .list(written)), ("totals", totals),
            ("fees", fees), ("budgets", forecast.budgets), ("obstacle", obstacle?.body),
        ])
    }

    // MARK: The journal

    private func rows(_ nodes: [JSONNode]) async throws -> [Row] {
        let listed = Set(nodes.compactMap { try? PaymentTerms.row($0).id.text })
        return try await payments.journal.read { records in
            var seen: Set<String> = []
            var similar: [[UInt8]: SimilarIDs] = [:]
            return try nodes.map { node in
                do {
                    let written = try PaymentTerms.row(node)
                    guard seen.insert(written.id.text).inserted else {
                        throw RequestError(.duplicateKey, "id", "is that of an earlier payment in the list")
                    }
                    return try row(written, in: records) { effect in
                        if let known = similar[effect] { return known }
                        let others = SimilarIDs(
                            try records.idsOfPayments(withEffect: effect).filter { !listed.contains($0) })
                        // A list can have as many effects as rows, and most have no earlier payment.
                        if !others.isEmpty { similar[effect] = others }
                        return others
                    }
                } catch let fault as JournalFault {
                    throw fault
                } catch {
                    return .invalid(SignerError(error))
                }
            }
        }
    }

    /// The id is looked up first, so that a paid row stays paid whatever has become of its name.
    private func row(
        _ written: PaymentTerms.Written, in records: Records, others: ([UInt8]) throws -> SimilarIDs
    ) throws -> Row {
        let report = try records.report(withID: written.id, caller: account.caller)
        let resolved = Result { try names.transfer(to: written.to, amount: written.amount) }
        let order = try? resolved.map { named in
            try? PaymentOrder(
                id: written.id, note: nil, account: account, transfer: named.transfer(on: chainID),
                summary: named.summary)
        }.get()
        let conflict = order.flatMap { report?.conflict(with: $0, on: chainID) }
        if let report, order == nil || conflict != nil, written.repeats(report, from: account, on: chainID) {
            return .settled(report.payment.summary, report.json)
        }
        let named = try resolved.get()
        if let conflict { throw conflict }
        if let report {
            // A payment with an unknown outcome is never signed again, so it must not count against the balance.
            let isSettled = report.isSettled || report.payment.state.name == .outcomeUnknown
            return isSettled ? .settled(named.summary, report.json) : .toPay(named, earlier: report.json)
        }
        if let effect = order?.order.effect, let earlier = try others(effect).first(like: written.id.text) {
            throw SignerError(
                .idConflict,
                "The journal has the same payment with the similar id \(earlier.quoted). "
                    + "A spreadsheet changes ids like that.",
                hint: "restore the id, and format its column as text; if this is another payment, give it a clearly "
                    + "different id")
        }
        return .toPay(named, earlier: nil)
    }

    /// Why the signer takes no new ids.
    private func obstacle(hasNewIDs: Bool) async -> SignerError? {
        do {
            try await payments.requireNewIDs(from: account)
            return nil
        } catch {
            let error = SignerError(error)
            return hasNewIDs || error.isOf(.needsConfirmation) ? error : nil
        }
    }

    private static func json(
        _ summary: PaymentSummary, token: EthereumAddress?, _ payment: WrittenJSON?, _ outcome: RulesForecast.Outcome?
    ) -> WrittenJSON {
        .object([
            ("to", summary.recipient.map(WrittenJSON.text)), ("name", summary.name.map(WrittenJSON.text)),
            ("amount", summary.amount.map(WrittenJSON.text)), ("token", token.map { .text($0.description) }),
            ("forecast", outcome.map { .text($0.reason?.rawValue ?? "permitted") }),
            ("explanation", outcome?.explanation.map(WrittenJSON.text)), ("payment", payment),
        ])
    }

    // MARK: The rules

    private func use(
        of transfer: NamedTransfer, like sample: EthereumTransaction?, walletID: [UInt8]?
    ) throws -> WalletUse {
        var transaction = try transfer.transfer(on: chainID).template.with(
            Prices(most: sample?.price ?? .zero, tip: .zero))
        transaction.gas = sample?.gas ?? .zero
        let request = try SigningRequest(.transaction, transaction.content, on: Accounts.network, path: account.path)
        var use = WalletUse(origin: account.wallet.origin, walletID: walletID, .sign(try request.read().intent))
        use.isImported = account.wallet.isImportedKey
        use.hasPassphrase = use.origin != nil && account.wallet.passphrase != nil
        return use
    }

    // MARK: The node

    private func costs(of named: NamedTransfer) async throws -> Costs {
        let transfer = try named.transfer(on: chainID)
        return try await payments.nodes.withFailover { node throws(SignerError) in
            let market = try await node.market(at: node.header(of: .latest), forType: transfer.template.type)
            var estimate: Amount?
            do throws(SignerError) {
                estimate = try await node.estimateGas(of: transfer.template, from: account.address)
            } catch {
                guard error.isOfNode, error.isOfExecution || error.lacksFunds else { throw error }
            }
            let sample = transfer.transaction(nonce: 0, estimate: estimate ?? Gas.ofPlainTransfer, market: market)
            return Costs(sample: sample, isEstimated: estimate != nil)
        }
    }

    private func totals(of transfers: [NamedTransfer]) async throws -> WrittenJSON {
        var sums: [Currency: Amount] = [:]
        for transfer in transfers { sums[transfer.asset] = sums[transfer.asset, default: .zero] + transfer.amount }
        var totals: [WrittenJSON] = []
        for (asset, sum) in sums.sorted(by: { $0.key.symbol < $1.key.symbol }) {
            totals.append(Self.comparison(sum, with: try await balance(of: asset), of: asset))
        }
        return .list(totals)
    }

    /// The highest fees, against the coins that the payments leave; nil without an estimate.
    private func fees(of transfers: [NamedTransfer], _ costs: [Currency: Costs]) async throws -> WrittenJSON? {
        guard !costs.isEmpty, costs.values.allSatisfy(\.isEstimated) else { return nil }
        let each = costs.mapValues { $0.sample.highestFee }
        let fees = transfers.compactMap { each[$0.asset] }.reduce(.zero, +)
        let paid = transfers.filter { $0.asset.contract == nil }.map(\.amount).reduce(.zero, +)
        return Self.comparison(fees, with: try await balance(of: names.coin).reduced(by: paid), of: names.coin)
    }

    private static func comparison(_ amount: Amount, with balance: Amount, of asset: Currency) -> WrittenJSON {
        .object([
            ("amount", .text(asset.text(amount))), ("balance", .text(asset.text(balance))),
            ("enough", WrittenJSON(.bool(amount <= balance))),
        ])
    }

    private func balance(of asset: Currency) async throws -> Amount {
        let balance = try await payments.nodes.withFailover { node throws(SignerError) -> Amount? in
            guard let token = asset.contract else { return try await node.balance(of: account.address, at: .latest) }
            return try await node.balance(of: account.address, in: token, at: .latest)
        }
        guard let balance else {
            throw SignerError(
                .nodeUnavailable, "The contract of \(asset.symbol) tells no balance on chain \(chainID).",
                hint: "compare its \"contract\" and \"chain_id\" in the rules with the node's chain")
        }
        return balance
    }
}
