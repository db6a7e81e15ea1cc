// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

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
    package static let importedKey: Statement = ("Imported", "anyone with the original key can bypass these limits")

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
            let act: Statement = ("Operation", "Sign \(intent.kind.inWords)")
            return [act] + wallet + screen.all + (use.ownRecipient?.rows(names: names) ?? [])
        case .export(_, let fingerprint):
            return [row(ofActIn: use)] + wallet + [("Recipient", Hex.encode(fingerprint))]
        }
    }

    /// The screen that approvers sign, without the note and the id. The enclave makes it with the open wallet. Nothing
    /// in it is cut, because they have nothing else to look at. If the use is flexible, it is the same for every order
    /// and every fee.
    package static func parts(of use: WalletUse, names: Names) -> (details: [Statement], summary: [Statement]) {
        switch use.act {
        case .export(_, let fingerprint):
            return (rows(ofWalletIn: use, names: names), [row(ofActIn: use), ("Recipient", Hex.encode(fingerprint))])
        case .sign(let intent):
            var screen = Screen(intent: intent, path: use.path, speller: Speller(intent, names: names), isWhole: true)
            screen.maxFee = use.flexible?.maxFee
            screen.isPayerProven = true
            var details = rows(ofWalletIn: use, names: names)
            var summary = [row(ofActIn: use), ("Chain", intent.network.shown)]
            if intent.path != nil, let payer = intent.payer {
                if let path = use.path { details.append(("Path", path)) }
                summary.append(("From", screen.speller.text(payer)))
            }
            let marks = marks(ofReceiversIn: intent, besides: use.ownRecipient, names: names)
            return (details + screen.background, summary + screen.effects + marks)
        }
    }

    private static func row(ofActIn use: WalletUse) -> Statement {
        if let intent = use.intent { return ("Operation", "Sign \(intent.kind.inWords)") }
        return ("Operation", "Export a wallet's \(use.isImported ? "private key" : "seed phrase") to the recipient")
    }

    private static func rows(ofWalletIn use: WalletUse, names: Names) -> [Statement] {
        var wallet: [Statement] = []
        if let known = names.wallet(of: use) { wallet.append(("Wallet", known.name)) }
        if use.isImported { wallet.append(importedKey) }
        if let origin = use.origin {
            wallet += ForeignText.rows("Seed type", text: Array(origin.type.utf8), isWhole: true)
            wallet += ForeignText.rows("Seed data", text: Array(origin.data.utf8), isWhole: true)
            wallet.append(("Strength", "\(origin.strength) bits"))
        }
        if let identifier = use.walletID { wallet.append(("Wallet id", Hex.encode(identifier))) }
        if use.controlledAccount != nil, let key = use.keyAddress {
            wallet.append(("Signed by", "\(key), on behalf of ANOTHER account"))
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

    private var all: [Statement] { place + background + effects }

    private var place: [Statement] {
        var rows: [Statement] = [("Chain", intent.network.shown)]
        if let path { rows.append(("Path", path)) }
        // Elsewhere, who pays is the key's own account, or the caller's claim until the wallet is open.
        let canBeOther = intent.kind == .transaction && intent.network.family.hasControlledAccounts
        if intent.kind == .typedData || canBeOther, let payer = intent.payer {
            rows.append(("From", speller.text(payer)))
        }
        return rows
    }

    /// Everything that moves nothing, or that cannot be read.
    private var background: [Statement] {
        let contents = actions.flatMap { action -> [Detail] in
            switch action {
            case .pay, .allow, .change, .stake, .unstake, .trust, .delegate: []
            case .call(let call) where call.method == nil: [Detail("Unknown data", data: call.data)]
            case .call(let call): call.arguments.flatMap { NamedValue("argument \($0.name)", $0.value).details }
            case .deploy(let code, _): [Detail("Code", data: code)]
            case .memo(let memo): [Detail(memo.carrier == .tag ? "Tag" : "Memo", text: memo.bytes)]
            case .unread(let unread): [unread.detail]
            }
        }
        let facts = maxFee == nil ? intent.details + intent.order : intent.details.filter { !$0.isOfFee }
        return (facts + contents).flatMap(rows)
    }

    private var effects: [Statement] { movements + cancellation + warnings + totals + fee }

    /// An approval does not cover `from`, so a screen must not rely on an unproven one.
    private var cancellation: [Statement] {
        guard intent.isCancellation, case .transaction(_, _, .nonce(let nonce)) = intent.subject else { return [] }
        let replaced =
            maxFee == nil
            ? "the wallet's pending transaction with nonce \(nonce)" : "ANY one of the wallet's pending transactions"
        let words: Statement = ("Cancel", replaced)
        return isPayerProven ? [words] : [words, ("", "only if the recipient is the wallet's own address")]
    }

    private var warnings: [Statement] {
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
        return reasons.map { ("WARNING", $0) }
    }

    private var movements: [Statement] {
        let all = actions.compactMap(movement)
        let chain: [Statement] = intent.chainID.map { [("Chain id", $0.shown(on: intent.network))] } ?? []
        return chain + all + (all.count > Self.fewMovements ? sumsByReceiver : [])
    }

    private func movement(_ action: Action) -> Statement? {
        switch action {
        case .pay(let transfer) where transfer.isFee: nil
        case .pay(let transfer): ("Pay", text(transfer))
        case .allow(let transfer): ("Allow", text(transfer))
        case .change(let transfer): ("Change", text(transfer))
        case .stake(let transfer): ("Stake", text(transfer))
        case .unstake(let unstaking): ("Unstake", text(unstaking.words))
        case .trust(let limit, _): ("Trust", "the account may hold up to \(text(limit))")
        case .call(let call):
            ("Call", "\(call.method ?? "an UNKNOWN method") of \(speller.text(call.contract))\(attached(call.value))")
        case .deploy(_, let value): ("Deploy", "a new contract\(attached(value))")
        case .delegate(let delegation): ("DELEGATE", "It \(text(delegation.words))")
        case .memo, .unread: nil
        }
    }

    /// What each receiver gets in all, the largest number last. A long payroll has only the largest of each asset.
    private var sumsByReceiver: [Statement] {
        let payments = intent.transfers.filter { !$0.isFee }
        let byReceiver = Dictionary(grouping: payments, by: { speller.text($0.receiver.address) })
        let unsorted = byReceiver.flatMap { receiver, transfers in
            Self.sums(of: transfers.map(\.money)).map { (money: $0, line: "\(text($0)) to \(receiver)") }
        }
        let sums = unsorted.sorted { ($0.money.amount, $0.line) < ($1.money.amount, $1.line) }
        let count: Statement = ("Receivers", "\(byReceiver.count)")
        guard isPayroll, sums.count > Self.fewMovements else { return sums.map { ("In all", $0.line) } + [count] }
        let assets = Self.sums(of: payments.map(\.money)).map(\.asset)
        let largest = assets.flatMap { asset in sums.filter { $0.money.asset == asset }.suffix(Self.fewMovements) }
        return largest.map { ("Largest", $0.line) } + [count]
    }

    /// The sum of each asset, unless a single line tells it.
    private var totals: [Statement] {
        let spending = intent.spending.filter { $0.amount != .zero }
        guard spending.count > 1 || intent.transfers.count > Self.fewMovements else { return [] }
        return Self.sums(of: spending).map { ("Total", text($0)) }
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

    private var fee: [Statement] {
        let tokens = Self.sums(of: intent.transfers.filter(\.isFee).map(\.money))
        let inTokens: [Statement] = tokens.map { ("Fee", text($0)) }
        if let maxFee { return inTokens + [("Fee", "at most \(text(Money(maxFee, .coin)))")] }
        guard let fee = intent.fee, inTokens.isEmpty || fee.amount != .zero else { return inTokens }
        return inTokens + [("Fee", (fee.isExact ? "" : "at most ") + text(Money(fee.amount, .coin)) + text(fee.remark))]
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

    private func text(_ transfer: Transfer) -> String {
        "\(text(transfer.amountWords)) to \(speller.text(transfer.receiver.address))\(text(transfer.remark))"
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
    /// For a screen.
    fileprivate var inWords: String { self == .typedData ? "typed data" : withArticle }

    /// Such as `a transaction`. It never changes, because it stands in the audit log.
    package var withArticle: String { "\(self == .authorization ? "an" : "a") \(rawValue)" }
}
