// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Chains
package import Intent
import Networks
package import Rules

extension Rule {
    fileprivate var hasWallets: Bool {
        !wallets.seedTypes.isEmpty || !wallets.identifiers.isEmpty || !wallets.origins.isEmpty
    }

    /// Whether this rule leaves nothing for a later one to decide, if no other comes first. If in doubt, it does not.
    package func covers(_ other: Rule) -> Bool { RuleShape(self).hides(RuleShape(other)) }

    /// Whether the rule is for this wallet: by its name, its id or its seed type.
    package func covers(_ wallet: Names.KnownWallet) -> Bool { WalletSet(wallets).contains(wallet) }

    /// Whether it sweeps a chain's coin within a budget, and has no smaller one for the fees.
    fileprivate var canSpendSweptCoinsOnFees: Bool {
        guard receivers.payees == [], approvals == 0, coins.limit == .unlimited, !budgets.isEmpty else { return false }
        return !budgets.contains(where: \.countsOnlyFees)
    }

    /// What its author may not expect; each completes "The rule …".
    fileprivate var warnings: [String] {
        var warnings: [String] = []
        if kind.isForSafe, kind.typedData == .anyContent {
            warnings.append(
                """
                permits a Safe's DELEGATE CALL, which hands over control of the Safe. Add limits or a method to \
                the rule
                """)
        }
        let shape = RuleShape(self)
        let isKnownType =
            kind.primaryType.map { type in
                type.hasPrefix("Permit") || TypedMessage.knownTypes.contains { $0.hasPrefix("\(type)(") }
            } ?? false
        if kind.typedData.hasLimits || lifetime.milliseconds != nil, !isKnownType {
            warnings.append(
                "has limits, but the enclave cannot read this type of typed data, so no request will ever match")
        }
        if kind.network?.family.memos == .inCallData, !kind.transactions.isCall, !kind.isForSafe,
            shape.payees?.contains(where: { $0.memo != nil }) == true
        {
            warnings.append("lists an address with a memo, but on this chain only token calls can include a memo")
        }
        if kind.network?.family.memos == .nowhere, shape.payees?.contains(where: { $0.memo != nil }) == true {
            warnings.append("lists an address with a memo, but transactions on this chain can't include a memo")
        }
        if kind.reliesOnApprovers, !needsApprovalByKey {
            warnings.append(
                "can be approved by passkeys alone. The server that hosts the console could then trick "
                    + "approvers into approving anything that the rule permits. Keep \"passkeys\" below "
                    + "\"approvals\", or add budgets to the rule")
        }
        guard !needsApprovalByKey, !kind.reliesOnApprovers else { return warnings }
        return warnings + risks(of: shape, isKnownType: isKnownType)
    }

    /// Those of a rule that no approval by key holds back.
    private func risks(of shape: RuleShape, isKnownType: Bool) -> [String] {
        let unguarded = approvals == 0 ? "without approvals" : "without an approval by key"
        var warnings: [String] = []
        let isTyped = kind.allowsTypedData
        if shape.features.contains(.staking), shape.payees == nil {
            warnings.append(
                "allows staking \(unguarded) and has no \"to\" list. Any amount can be locked up for anyone")
        }
        if shape.features.contains(.trades), shape.payees != nil {
            warnings.append("allows trades \(unguarded). A trade can send the funds to anyone, regardless of \"to\"")
        }
        if shape.features.contains(.largeAccessLists) {
            warnings.append(
                "allows large access lists \(unguarded). A rollup's fee for them isn't covered by any limit")
        }
        if let warning = shape.warningOfWitness { warnings.append(warning) }
        if isTyped, !kind.typedData.hasLimits, shape.arguments.isEmpty {
            warnings.append("allows \"typed_data\" \(unguarded). A permit can give away all tokens")
        }
        if isTyped, isKnownType, !kind.typedData.hasLimits, !shape.arguments.isEmpty {
            warnings.append(
                """
                has no limit for typed data that moves money. Add "max_amount", unless the rule's arguments already \
                limit every amount
                """)
        }
        if kind.allowed.contains(.sign(.digest)) {
            warnings.append("allows signing digests \(unguarded). A digest can authorize any payment")
        }
        if kind.allowed.contains(.sign(.message)) {
            warnings.append("allows signing messages \(unguarded). A signed message can move a smart account's funds")
        }
        if let selector = kind.transactions.signature?.selector, let handOver = KnownHandOver(callData: selector) {
            warnings.append("needs no approvals to call \(handOver.words)")
        }
        if kind.transactions == .anyCall {
            warnings.append(
                """
                allows any call data \(unguarded). Such a call can move everything that the contract is allowed to \
                move
                """)
        }
        if shape.programs?.isEmpty != true {
            warnings.append(
                """
                allows calls \(unguarded) to programs that the enclave can't decode. A program can move everything in \
                the wallet
                """)
        }
        return warnings
    }
}

extension RuleShape {
    /// Why `to` may not say who gets the tokens; completes "The rule …".
    fileprivate var warningOfWitness: String? {
        guard let payees, leavesWitnessOpen else { return nil }
        if payees.contains(where: { X402Proxy.isAt($0.address) }) {
            return
                "lists x402's proxy in \"to\", so it permits ANY seller: the witness can make the spender pay "
                + "anyone. List the sellers instead"
        }
        let spenders = arguments.first { $0.path == [.field("spender")] }?.choices?.filter(\.isAddress)
        guard spenders?.allSatisfy(\.isProxyOfX402) != true else { return nil }
        return "also permits the addresses in \"to\" as spenders, and doesn't restrict the permit's extra data (its "
            + "\"witness\" field). If one of those addresses is a contract that forwards payments, that data can "
            + "make it pay anyone. In \"arguments\", list the allowed recipients, such as under \"witness.to\", or "
            + "allow only x402's proxy as \"spender\" (see docs/guides/x402.md)"
    }

    /// Whether it is for Permit2 with a witness, and lists the addresses for none of the witness's fields.
    private var leavesWitnessOpen: Bool {
        guard ["PermitWitnessTransferFrom", "PermitBatchWitnessTransferFrom"].contains(kind.primaryType) else {
            return false
        }
        let fieldsOfPermit2 = ["permitted", "spender", "nonce", "deadline"].map(ArgumentStep.field)
        let ofWitness = arguments.filter { !$0.path.prefix(1).contains(where: fieldsOfPermit2.contains) }
        return !ofWitness.compactMap(\.choices).joined().contains(where: \.isAddress)
    }
}

extension ArgumentBound.Choice {
    fileprivate var isProxyOfX402: Bool {
        if case .value(.address(let address)) = self { X402Proxy.isAt(address) } else { false }
    }

    fileprivate var isAddress: Bool {
        switch self {
        case .value(let value): value.asAddress != nil
        case .payer: true
        case .amount: false
        }
    }
}

/// Puts a name from a document into quotation marks, so that it imitates nothing.
package typealias Quoting = (String) -> String

/// What `rules check` says about a document.
package struct RulesReview {
    /// The warnings and notes, in the order in which they are shown.
    package fileprivate(set) var remarks: [RulesRemark] = []
    /// Whether every rule can decide something.
    package fileprivate(set) var areAllReachable = true
}

extension SigningRules {
    /// Which rules permit more or less than they seem to, which share operations, and which can never decide.
    package func review(quote: Quoting) -> RulesReview {
        var review = RulesReview()
        let shapes = rules.map(RuleShape.init)
        let ofRules = shapes.flatMap { shape -> [String] in
            let warnings = shape.rule.warnings + shape.warningsOfChains(among: names)
            return warnings.map { "The rule \(quote(shape.rule.name)) \($0)" }
        }
        review.remarks = (ofRules + budgetWarnings(quote: quote) + approverWarnings(quote: quote)).map {
            .warning("\($0).")
        }
        let hiders = Self.hiders(among: shapes)
        for (index, rule) in rules.enumerated() {
            let cover = hiders[index].map { "\(quote($0.name)) comes first and matches all the same requests" }
            if let cause = rule.hasWallets ? cover : #"it has neither "seed_types" nor "wallets""# {
                review.remarks.append(.warning("The rule \(quote(rule.name)) is unreachable: \(cause)."))
                review.areAllReachable = false
            } else if let remark = remarkOnOverlap(of: shapes[index], with: shapes[..<index], quote: quote) {
                review.remarks.append(remark)
            }
        }
        return review
    }

    private func remarkOnOverlap(
        of later: RuleShape, with earlier: ArraySlice<RuleShape>, quote: Quoting
    ) -> RulesRemark? {
        let name = quote(later.rule.name)
        if let stricter = earlier.first(where: later.undercuts) {
            let other = quote(stricter.rule.name)
            return .warning(
                "The rule \(name) overlaps \(other), but is less strict. A request that exceeds the "
                    + "limits of \(other) may be easier to get signed than one within them. Also, if a request is "
                    + "within those limits but includes something that \(other) doesn't permit, such as a memo, it is "
                    + "refused even if \(name) permits it. Make \(name) equally strict, or move it before \(other).")
        }
        guard let first = earlier.first(where: later.overlaps) else { return nil }
        let isFallback = first.passage(to: later) == .whenShort
        return .note(
            "The rule \(name) overlaps \(quote(first.rule.name)), which takes precedence when both match"
                + (isFallback ? ", as long as its budgets have enough left." : "."))
    }

    /// For each rule, an earlier one that leaves nothing for it to decide; nil if in doubt.
    package var hiders: [Rule?] { Self.hiders(among: rules.map(RuleShape.init)) }

    private static func hiders(among shapes: [RuleShape]) -> [Rule?] {
        shapes.enumerated().map { place, later in
            (0..<place).first { shapes[$0].hides(later, behind: shapes[..<$0]) }.map { shapes[$0].rule }
        }
    }

    /// The budgets that no rule lists. They keep what was spent under them.
    package var unusedBudgets: [Budget] {
        let used = Set(rules.flatMap(\.budgets).map(\.name))
        return budgets.filter { !used.contains($0.name) }
    }

    /// Where budgets limit less than they seem to; each is a sentence without a full stop.
    func budgetWarnings(quote: Quoting) -> [String] {
        let counted = rules.filter { !$0.budgets.isEmpty }.map(RuleShape.init)
        let outside = rules.filter { rule in
            let wallets = WalletSet(rule.wallets)
            return rule.approvals == 0 && rule.budgets.isEmpty && counted.contains { $0.wallets.meets(wallets) }
        }
        let ofUnused = unusedBudgets.map { "No rule uses the budget \(quote($0.name)), so it doesn't limit anything" }
        let ofSweeps = rules.filter(\.canSpendSweptCoinsOnFees).map {
            "Under the rule \(quote($0.name)), fees can use up the whole amount that may be swept. To limit them, "
                + "see docs/guides/deposits.md"
        }
        return ofUnused + ofSweeps
            + outside.map {
                """
                The rule \(quote($0.name)) can use a budgeted wallet without approvals, and doesn't count toward \
                any budget
                """
            }
    }

    /// The screen of an operation, with the methods, symbols and names of these rules.
    package func screen(of use: WalletUse, isWhole: Bool = false) -> [Statement] {
        Screen.rows(of: explained(use), names: names, isWhole: isWhole)
    }
}
