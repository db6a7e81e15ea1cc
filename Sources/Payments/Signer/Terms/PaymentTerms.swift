// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import PaymentLists
import Rules
import SignerAPI
import TextFormats

/// A client's terms, within their limits. The chains' readers take nodes, so that their errors name the field.
struct WrittenPayment: Sendable {
    let id: PaymentID
    let note: String?
    let list: String?
    let to: JSONNode
    let amount: JSONNode
    let chain: JSONNode?
    let review: ReviewTerms

    init(_ terms: OrderTerms) throws {
        id = try PaymentID(JSONNode(text: terms.id, named: "id"))
        note = try terms.note.map { try JSONNode(text: $0, named: "note").note() }
        let listField = WalletCalls.request.list
        list = try terms.list.flatMap { try listField.form.read(JSONNode(text: $0, named: listField.name)) }
        to = try JSONNode(text: terms.to, named: "to").short()
        amount = try JSONNode(text: terms.amount, named: "amount").short()
        chain = try terms.chain.map { try JSONNode(text: $0, named: "chain").short() }
        var review = ReviewTerms(requiresApprovals: terms.requiresApprovals, sendsAgain: terms.sendsAgain)
        review.corrects = terms.corrects
        self.review = review
    }

    static func sender(_ address: String?) throws -> JSONNode? {
        try address.map { try JSONNode(text: $0, named: "from") }
    }

    /// nil if the amount is malformed.
    var symbol: String? {
        let words = (try? amount.string())?.split(separator: " ") ?? []
        return words.count == 2 ? String(words[1]) : nil
    }

    /// Whether it repeats a payment in the words that this had, whatever the rules and the nodes make of them today.
    ///
    /// - Parameter sender: the field `from`.
    func repeats(_ report: PaymentReport, from sender: JSONNode?, among payments: Payments) -> Bool {
        let isAsOrdered = !review.requiresApprovals || report.payment.review.requiresApprovals
        guard report.isSettled || report.payment.continues(as: payments.caller) && isAsOrdered else { return false }
        return hasWords(of: report, from: sender, among: payments)
    }

    /// The same, whatever has become of that payment.
    func hasWords(of report: PaymentReport, from sender: JSONNode?, among payments: Payments) -> Bool {
        guard let served = payments.chains.first(where: { $0.owns(report.account) }),
            sender != nil || served.context.payers[0].address == report.account.sender
        else { return false }
        return hasWords(of: report, fromAnyOr: sender)
    }

    /// The same, but without the field `from`, any sender fits.
    func hasWords(of report: PaymentReport, fromAnyOr sender: JSONNode?) -> Bool {
        let (summary, account) = (report.payment.summary, report.account)
        guard chain.map({ (try? $0.string()).flatMap(ChainName.init) == account.chain }) ?? true,
            sender.map({ (try? account.chain.network.address(in: $0)) == account.sender }) ?? true,
            let text = try? to.string(), let amount = (try? amount.string()).flatMap(Self.plain)
        else { return false }
        let address = try? account.chain.network.address(in: to).description
        let isSameRecipient = text == summary.name || address != nil && address == summary.recipient
        return isSameRecipient && amount == summary.amount.flatMap(Self.plain)
    }

    /// Without leading and trailing zeros.
    static func plain(_ amount: String) -> String? {
        let words = amount.split(separator: " ")
        guard words.count == 2, let number = Amount(String(words[0]), decimals: 36) else { return nil }
        return "\(number) \(words[1])"
    }
}

/// Reads payments in people's terms, such as `{"to":"Northwind","amount":"25 USDC"}`.
struct PaymentTerms: Sendable {
    let payments: Payments
    let rules: VerifiedRules
    let upcoming = UpcomingRows()

    /// All chains share one.
    var doubts: RecipientDoubts { payments.chains[0].context.doubts }

    /// Answers `POST payments`. If this returns, the payment is signed, has ended, or continues by itself.
    ///
    /// - Parameter deposit: a deposit address that a sweep holds, and that the order may name as its sender.
    func submit(_ order: PaymentOrder, from deposit: Payer? = nil) async throws -> PaymentReport {
        let (written, sender) = try (WrittenPayment(order.terms), WrittenPayment.sender(order.from))
        var known: PaymentReport?
        do {
            known = try await pay(written, from: sender, toWallet: order.toWallet, row: order.row, deposit: deposit)
        } catch {
            // Members may have renamed the recipient since. An error would make a paid id look unpaid.
            guard let report = try? await payments.report(withID: written.id),
                written.repeats(report, from: sender, among: payments)
            else { throw error }
        }
        if known == nil { known = try await payments.report(withID: written.id) }
        guard let report = known else {
            throw SignerError(.failed, .internal, "The payment is missing from the journal.")
        }
        return await payments.withConfirmations(report)
    }

    /// - Returns: the payment, if its engine still has it.
    private func pay(
        _ written: WrittenPayment, from sender: JSONNode?, toWallet: OwnWallet?, row: String?, deposit: Payer?
    ) async throws -> PaymentReport? {
        let choice = await choice(under: try await rules.recentOrLast(), needing: [written], adding: deposit)
        let (place, payer, names) = try choice.choose(for: written, from: sender)
        let named = try names.transfer(to: written.to, amount: written.amount, isOwnWallet: toWallet != nil)
        var summary = named.summary
        summary.toWallet = toWallet
        summary.fromWallet = payer.depositWallet
        summary.list = written.list
        summary.sourceRow = row
        do {
            let (resolved, following) = try await upcoming.accept(
                named, of: written, from: payer, on: payments.chains[place], names)
            let report = try await resolved.pay(written.id, written.note, summary, written.review, following: following)
            // It can wait a long time before its engine asks about the recipient.
            if toWallet == nil { doubts.recent.add(named.recipient.description) }
            return report
        } catch let error as SignerError where error.isOfNode && error.lacksFunds {
            // People get the way out. Programs get the node's own error, which their libraries know.
            throw SignerError(
                .insufficientFunds, error.sentence,
                hint: "fund \(payer.address) with enough to cover the amount and the fee")
        }
    }

    /// Answers `POST payments/check`, which pays nothing.
    func check(_ list: ListToCheck) async throws -> CheckedList {
        let rows = list.payments.map { row in Result { try WrittenPayment(row.get()) }.mapError(SignerError.init) }
        let sender = try WrittenPayment.sender(list.from)
        let rules = try await self.rules.fresh()
        try payments.journal.requireDurable()
        let choice = await choice(under: rules, needing: rows.compactMap { try? $0.get() })
        let check = ListCheck(terms: self, rules: rules, choice: choice, sender: sender)
        return try await check.answer(for: rows, askingNode: list.asksNode, searchingRows: list.searchesRows)
    }

    /// A node without a name is asked for its chain only if a payment may need it, because it may be down.
    func choice(
        under rules: SigningRules, needing written: [WrittenPayment], adding deposit: Payer? = nil
    ) async -> ChainChoice {
        var options: [ChainChoice.Option] = []
        for context in payments.chains.map(\.context) {
            let (nodes, names) = (context.nodes, rules.names)
            func isNeeded(by payment: WrittenPayment) -> Bool {
                let text = (try? payment.to.string()) ?? ""
                let named = names.addresses.lazy.filter { $0.name == text }.map(\.network)
                guard named.isEmpty else { return named.contains(nodes.network.name) }
                return !Network.all.contains { $0 != nodes.network && $0.mayHaveAddress(text) }
            }
            var result = Result<ChainNames, SignerError>.failure(
                SignerError(
                    .nodeUnavailable,
                    "The EVM node hasn't reported its chain yet. Check that the node is running, then try again."))
            if nodes.expectedChain != nil || written.isEmpty || payments.chains.count == 1
                || written.contains(where: isNeeded)
            {
                do {
                    result = .success(self.rules.names(on: try await nodes.name(), in: rules))
                } catch {
                    result = .failure(error)
                }
            }
            let payers = context.payers + (deposit.map { [$0] } ?? [])
            options.append(ChainChoice.Option(network: nodes.network, payers: payers, names: result))
        }
        return ChainChoice(options: options, names: rules.names)
    }
}

extension JSONNode {
    /// The note of a payment.
    func note() throws(RequestError) -> String {
        let (text, limit) = (try string(), SignatureOrder<UnreadChain>.mostNoteBytes)
        guard text.utf8.count <= limit else { throw refusal(.outOfRange, "must be at most \(limit) bytes long") }
        return text.withoutNulls
    }
}
