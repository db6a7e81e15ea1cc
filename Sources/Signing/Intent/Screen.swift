// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
import TextFormats

/// One line for a person. Without a label, it continues the line above.
package typealias Statement = (label: String, text: String)

/// What a person must know before they sign or approve, made from the same intent that rules judge.
///
/// A terminal shows the end of a long screen. So whatever a caller can make long comes first, and receivers, warnings,
/// totals and the fee come last.
package struct Screen {
    /// Longer labels are not aligned, so that they cannot push other lines beyond the edge.
    package static let labelColumns = 14

    /// Marks a wallet that is a single key.
    package static let importedKey = DetailLabel.imported.row("anyone with the original key can bypass these limits")

    /// More movements than these are summed up by receiver, because they may not fit on a terminal.
    private static let fewMovements = 4
    /// The limits of `words`.
    private static let mostWordLines = 256
    private static let mostWordColumns = 512

    private let intent: Intent
    private let path: String?
    private let speller: Speller
    private let isWhole: Bool
    /// Set if the order and the fee are left open.
    private var maxFee: Amount?
    /// Otherwise the payer may be only the caller's claim.
    private var isPayerProven = false

    /// The screen of a signature.
    ///
    /// - Parameter isWhole: shows long texts and data uncut.
    package static func rows(of intent: Intent, names: Names = .none, isWhole: Bool = false) -> [Statement] {
        Screen(intent: intent, path: intent.path, speller: Speller(intent, names: names), isWhole: isWhole).all
    }

    /// The screen of a signature or an export, with its wallet.
    package static func rows(of use: WalletUse, names: Names = .none, isWhole: Bool = false) -> [Statement] {
        let wallet = rows(ofWalletIn: use, names: names) + rows(ofNote: use.note, paymentID: use.paymentID)
        switch use.act {
        case .sign(let intent):
            let screen = Screen(
                intent: intent, path: use.path, speller: Speller(intent, names: names), isWhole: isWhole)
            let own = use.ownRecipient?.rows(names: names) ?? []
            return [row(ofActIn: use).statement] + wallet + screen.all + own.map(\.statement)
        case .export(_, let fingerprint):
            let recipient = SummaryRow(.exportRecipient, Hex.encode(fingerprint))
            return [row(ofActIn: use).statement] + wallet + [recipient.statement]
        }
    }

    /// The screen that approvers sign, without the note and the id. The enclave makes it with the open wallet. Nothing
    /// in it is cut, because they have nothing else to look at. If the use is flexible, it is the same for every order
    /// and every fee.
    package static func parts(of use: WalletUse, names: Names) -> (details: [Statement], summary: [Statement]) {
        switch use.act {
        case .export(_, let fingerprint):
            let summary = [row(ofActIn: use), SummaryRow(.exportRecipient, Hex.encode(fingerprint))]
            return (rows(ofWalletIn: use, names: names), summary.map(\.statement))
        case .sign(let intent):
            var screen = Screen(intent: intent, path: use.path, speller: Speller(intent, names: names), isWhole: true)
            screen.maxFee = use.flexible?.maxFee
            screen.isPayerProven = true
            var details = rows(ofWalletIn: use, names: names)
            var summary = [row(ofActIn: use), SummaryRow(.chain, intent.network.shown)]
            if intent.path != nil, let payer = intent.payer {
                if let path = use.path { details.append(DetailLabel.path.row(path)) }
                summary.append(SummaryRow(.from, screen.speller.text(payer)))
            }
            let marks = marks(ofReceiversIn: intent, besides: use.ownRecipient, names: names)
            return (details + screen.background, (summary + screen.effects + marks).map(\.statement))
        }
    }

    private static func row(ofActIn use: WalletUse) -> SummaryRow {
        if let intent = use.intent { return SummaryRow(.operation, intent.kind.title) }
        return SummaryRow(
            .operation, "Export a wallet's \(use.isImported ? "private key" : "seed phrase") to the recipient")
    }

    private static func rows(ofWalletIn use: WalletUse, names: Names) -> [Statement] {
        var wallet: [Statement] = []
        if let known = names.wallet(of: use) { wallet.append(DetailLabel.wallet.row(known.name)) }
        if use.isImported { wallet.append(importedKey) }
        if let origin = use.origin {
            wallet += ForeignText.rows(DetailLabel.seedType.rawValue, text: Array(origin.type.utf8), isWhole: true)
            wallet += ForeignText.rows(DetailLabel.seedData.rawValue, text: Array(origin.data.utf8), isWhole: true)
            wallet.append(DetailLabel.strength.row("\(origin.strength) bits"))
        }
        if let identifier = use.walletID { wallet.append(DetailLabel.walletID.row(Hex.encode(identifier))) }
        if use.controlledAccount != nil, let key = use.keyAddress {
            wallet.append(DetailLabel.signedBy.row("\(key), on behalf of ANOTHER account"))
        }
        return wallet
    }

    /// Whether a text or data in these rows is cut.
    package static func isCut(_ rows: [Statement]) -> Bool {
        rows.contains { !$0.label.isEmpty && $0.text.hasSuffix(ForeignText.cutMark) }
    }

    /// The end of the screen, for the `words` of an answer. If that is not all, its first line says so.
    package static func words(of use: WalletUse, names: Names) -> [String] {
        let rows = rows(of: use, names: names)
        let lines = rows.suffix(mostWordLines).map { $0.label.isEmpty ? $0.text : "\($0.label): \($0.text)" }
        let shown = lines.map { String($0.unicodeScalars.prefix(mostWordColumns)) }
        guard isCut(rows) || rows.count > mostWordLines || shown != lines else { return shown }
        return ["CUT: some signed content isn't shown. Pass --whole to renclave wallet sign or approve-operation"]
            + shown.suffix(mostWordLines - 1)
    }

    /// A caller's note and its name for the payment, which no one checks.
    package static func rows(ofNote note: String?, paymentID: String?) -> [Statement] {
        func unchecked(_ label: String, _ text: String?) -> [Statement] {
            guard let text else { return [] }
            return [(label, "written by the caller and not verified")]
                + ForeignText.rows("", text: Array(text.utf8), isWhole: true)
        }
        return unchecked("Payment id", paymentID) + unchecked("Note", note)
    }

    private var isPayroll: Bool { intent.batch?.isPayroll == true }

    /// A payroll has one line for each payment, so that the longest fits in the inbox.
    private var actions: [Action] {
        guard isPayroll else { return intent.actions }
        return intent.actions.filter { if case .call = $0 { false } else { true } }
    }

    private var all: [Statement] { place + background + effects.map(\.statement) }

    private var place: [Statement] {
        var rows: [Statement] = [SummaryRow(.chain, intent.network.shown).statement]
        if let path { rows.append(DetailLabel.path.row(path)) }
        // Elsewhere, who pays is the key's own account, or the caller's claim until the wallet is open.
        let canBeOther = intent.kind == .transaction && intent.network.family.hasControlledAccounts
        if intent.kind == .typedData || canBeOther, let payer = intent.payer {
            rows.append(SummaryRow(.from, speller.text(payer)).statement)
        }
        return rows
    }

    /// Everything that moves nothing, or that cannot be read.
    private var background: [Statement] {
        let contents = actions.flatMap { action -> [Detail] in
            switch action {
            case .pay, .allow, .change, .stake, .unstake, .trust, .delegate: []
            case .call(let call) where call.method == nil: [Detail("Unknown data", data: call.data)]
            case .call(let call):
                call.arguments.flatMap { NamedValue("\(ScreenPhrase.argument) \($0.name)", $0.value).details }
            case .deploy(let code, _): [Detail("Code", data: code)]
            case .memo(let memo): [Detail(memo.carrier == .tag ? "Tag" : "Memo", text: memo.bytes)]
            case .unread(let unread): [unread.detail]
            }
        }
        let facts = maxFee == nil ? intent.details + intent.order : intent.details.filter { !$0.isOfFee }
        return (facts + contents).flatMap(rows)
    }

    private var effects: [SummaryRow] { movements + cancellation + warnings + totals + fee }

    /// An approval does not cover `from`, so a screen must not rely on an unproven one.
    private var cancellation: [SummaryRow] {
        guard intent.isCancellation, case .transaction(_, _, .nonce(let nonce)) = intent.subject else { return [] }
        let replaced =
            maxFee == nil
            ? "the wallet's pending transaction with nonce \(nonce)" : "ANY one of the wallet's pending transactions"
        let words = SummaryRow(.cancel, replaced)
        return isPayerProven
            ? [words] : [words, SummaryRow(.continuation, "only if the recipient is the wallet's own address")]
    }

    private var warnings: [SummaryRow] {
        var reasons: [String] = []
        for action in intent.actions {
            if let why = action.warning, !reasons.contains(why) { reasons.append(why) }
        }
        for handOver in intent.calls.compactMap({ KnownHandOver(callData: $0.data) }) {
            let why = "this calls \(handOver.words)"
            if !reasons.contains(why) { reasons.append(why) }
        }
        if intent.features.contains(.trades) {
            reasons.append("this is a trade on the ledger: others could keep almost the entire amount paid")
        }
        if intent.features.contains(.largeAccessLists) {
            reasons.append("rollups charge an extra fee for this LARGE access list, and no limit covers that fee")
        }
        return reasons.map { SummaryRow(.warning, $0) }
    }

    private var movements: [SummaryRow] {
        let all = actions.compactMap(movement)
        let chain: [SummaryRow] = intent.chainID.map { [SummaryRow(.chainID, $0.shown(on: intent.network))] } ?? []
        return chain + all + (all.count > Self.fewMovements ? sumsByReceiver : [])
    }

    private func movement(_ action: Action) -> SummaryRow? {
        switch action {
        case .pay(let transfer) where transfer.isFee: nil
        case .pay(let transfer): SummaryRow(.pay, text(transfer))
        case .allow(let transfer): SummaryRow(.allow, text(transfer))
        case .change(let transfer): SummaryRow(.change, text(transfer))
        case .stake(let transfer): SummaryRow(.stake, text(transfer))
        case .unstake(let unstaking): SummaryRow(.unstake, text(unstaking.words))
        case .trust(let limit, _): SummaryRow(.trust, "the account may hold up to \(text(limit))")
        case .call(let call):
            SummaryRow(.call, text(callOf: call.method, on: call.contract) + attached(call.value))
        case .deploy(_, let value): SummaryRow(.deploy, "a new contract\(attached(value))")
        case .delegate(let delegation): SummaryRow(.delegate, "It \(text(delegation.words))")
        case .memo, .unread: nil
        }
    }

    /// What each receiver gets in all, the largest number last. A long payroll has only the largest of each asset.
    private var sumsByReceiver: [SummaryRow] {
        let payments = intent.transfers.filter { !$0.isFee }
        let byReceiver = Dictionary(grouping: payments, by: { speller.text($0.receiver.address) })
        let unsorted = byReceiver.flatMap { receiver, transfers in
            Self.sums(of: transfers.map(\.money)).map { (money: $0, line: "\(text($0)) to \(receiver)") }
        }
        let sums = unsorted.sorted { ($0.money.amount, $0.line) < ($1.money.amount, $1.line) }
        let count = SummaryRow(.receivers, "\(byReceiver.count)")
        guard isPayroll, sums.count > Self.fewMovements else {
            return sums.map { SummaryRow(.inAll, $0.line) } + [count]
        }
        let assets = Self.sums(of: payments.map(\.money)).map(\.asset)
        let largest = assets.flatMap { asset in sums.filter { $0.money.asset == asset }.suffix(Self.fewMovements) }
        return largest.map { SummaryRow(.largest, $0.line) } + [count]
    }

    /// The sum of each asset, unless a single line tells it.
    private var totals: [SummaryRow] {
        let spending = intent.spending.filter { $0.amount != .zero }
        guard spending.count > 1 || intent.transfers.count > Self.fewMovements else { return [] }
        return Self.sums(of: spending).map { SummaryRow(.total, text($0)) }
    }

    /// Tokens in their order, then the coin.
    private static func sums(of moneys: [Money]) -> [Money] {
        var assets: [Asset] = []
        var sums: [Asset: Amount] = [:]
        for money in moneys {
            if sums[money.asset] == nil, money.asset != .coin { assets.append(money.asset) }
            sums[money.asset] = sums[money.asset, default: .zero] + money.amount
        }
        return (assets + [.coin]).compactMap { asset in sums[asset].map { Money($0, asset) } }
    }

    private var fee: [SummaryRow] {
        let tokens = Self.sums(of: intent.transfers.filter(\.isFee).map(\.money))
        let inTokens: [SummaryRow] = tokens.map { SummaryRow(.fee, text($0)) }
        if let maxFee { return inTokens + [SummaryRow(.fee, "\(ScreenPhrase.atMost) \(text(Money(maxFee, .coin)))")] }
        guard let fee = intent.fee, inTokens.isEmpty || fee.amount != .zero else { return inTokens }
        let bound = fee.isExact ? "" : "\(ScreenPhrase.atMost) "
        return inTokens + [SummaryRow(.fee, bound + text(Money(fee.amount, .coin)) + text(fee.remark))]
    }

    // MARK: Values as text

    private func rows(_ detail: Detail) -> [Statement] {
        switch detail.content {
        case .words(let words): [(detail.label, text(words))]
        case .text(let bytes): ForeignText.rows(detail.label, text: bytes, isWhole: isWhole)
        case .data(let bytes): ForeignText.rows(detail.label, data: bytes, isWhole: isWhole)
        }
    }

    private func attached(_ coins: Amount) -> String { coins == .zero ? "" : ", with \(text(Money(coins, .coin)))" }

    private func text(callOf method: String?, on contract: Address) -> String {
        "\(method ?? ScreenPhrase.unknownMethod.rawValue) \(ScreenPhrase.of) \(speller.text(contract))"
    }

    private func text(_ transfer: Transfer) -> String {
        let recipient = speller.text(transfer.receiver.address)
        return "\(text(transfer.amountWords)) \(ScreenPhrase.to) \(recipient)\(text(transfer.remark))"
    }

    private func text(_ money: Money) -> String { speller.text(money) }

    private func text(_ words: Wording) -> String { speller.text(words) }
}

extension Action {
    /// Why this can do more than its line tells.
    fileprivate var warning: String? {
        switch self {
        case .pay, .change, .stake, .unstake, .memo: nil
        case .trust(_, let warning): warning
        case .allow(let transfer):
            transfer.money.isUnlimited
                ? "UNLIMITED allowance: the spender can take ALL of this token, now and in the future" : nil
        case .call(let call) where call.method == nil: "UNREAD: the call data can't be decoded and could move any token"
        case .call(let call):
            call.isOfToken ? nil : "the enclave can read the arguments, but not what the contract does with them"
        case .deploy: "UNREAD: the enclave can't tell what the new contract's code does"
        case .delegate: "this gives away control of the account: EVERYTHING it owns can be taken, bypassing all rules"
        case .unread(let unread): "UNREAD: \(unread.why)"
        }
    }
}

extension SigningKind {
    /// The text of a screen's `Operation` line.
    package var title: String { "Sign \(self == .typedData ? "typed data" : withArticle)" }

    /// Such as `a transaction`. It never changes, because it stands in the audit log.
    package var withArticle: String { "\(self == .authorization ? "an" : "a") \(rawValue)" }
}
