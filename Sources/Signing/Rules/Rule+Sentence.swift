// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Networks
import TextFormats

// A rule in short. It leaves out wallets, fees and details, but no way to pay or to lose the account.
extension Rule {
    /// Longer lists are counted.
    private static let mostNames = 3

    /// Who may do what, and what holds them back. ``statements`` has all conditions.
    package var sentence: String {
        let subjects = (OperationKind.allowable + [.sign(.authorization)]).filter(kind.subjects.contains)
        let deeds = subjects.flatMap(deedsWithSource(of:))
        let who = Self.list(callers.names, or: "callers")
        return "\(place)\(who) may \(deeds.joined(separator: ", and "))\(restraint)."
    }

    /// `from` holds only for transactions. A digest can stand for a payment of any account that the key controls.
    private func deedsWithSource(of subject: OperationKind) -> [String] {
        let all = deeds(of: subject)
        guard subject == .sign(.transaction), let last = all.last else { return all }
        return Array(all.dropLast()) + [last + source]
    }

    private var source: String {
        guard let accounts = payers.accounts else { return "" }
        return ", from \(Self.list(accounts.map { names.shortText($0) }, or: "accounts"))"
    }

    private var place: String {
        guard let network = kind.network else { return "" }
        let ofDomain = domain.chainID.map { Set([$0]) }
        guard let chains = chainIDs.identifiers ?? ofDomain, !kind.subjects.contains(where: \.namesNoChain) else {
            return network.family.chainIDs == nil ? "On \(network.name), " : "On any \(network.name) chain, "
        }
        guard chains.count <= Self.mostNames else { return "On \(chains.count) \(network.name) chains, " }
        let known = chains.compactMap { $0.knownName(on: network) }
        if known.count == chains.count { return "On \(Self.list(known, or: "chains")), " }
        return "On \(network.name) chain \(Self.list(chains.map(\.description), or: "chains")), "
    }

    private var restraint: String {
        var parts: [String] = []
        if approvals > 0 { parts.append("with \(ApprovalText.words(forApprovals: approvals))") }
        if !budgets.isEmpty { parts.append("within \(Self.list(budgets.map(\.words), or: "budgets", last: "and"))") }
        return ", " + (parts.isEmpty ? "without approvals and any number of times" : parts.joined(separator: " and "))
    }

    private func deeds(of subject: OperationKind) -> [String] {
        let isOpenSafe = subject == .sign(.typedData) && kind.isForSafe && kind.typedData == .anyContent
        let handOver =
            kind.handOver == subject || isOpenSafe
            ? ["\(RuleMark.handOver) control of the \(kind.isForSafe ? "Safe" : "account")"] : []
        guard kind.allowed.contains(subject) else {
            // Payments can come along with a hand-over.
            return handOver + (subject == .sign(.authorization) ? [] : ["make payments in the same request"])
        }
        switch subject {
        case .sign(.transaction): return transactionDeeds + handOver
        case .sign(.typedData):
            return [typedDataDeed + (features.permitsBatches ? ", including in batches" : "")] + handOver
        case .sign(.message): return ["sign \(RuleMark.any) message"]
        case .sign(.digest): return ["sign \(RuleMark.any) digest, which could authorize any payment"]
        case .deploy: return ["deploy \(RuleMark.any) code\(withCoins)"]
        case .export: return ["export the \(RuleMark.phrase)"]
        case .sign(.authorization), .delegate, .unread: return handOver
        }
    }

    private var transactionDeeds: [String] {
        guard !kind.permitsUnread else { return ["sign \(RuleMark.any) transaction"] }
        let contract = contract.address.map(names.shortText) ?? "\(RuleMark.any) contract"
        var deeds =
            switch kind.transactions {
            case .coins where coins.limit == .nothing: ["send transactions without coins to \(payees)"]
            case .coins: ["pay \(coinAmount) to \(payees)"]
            case .tokens, .coinsAndTokens: [payment(of: tokenAmount(for: .sign(.transaction)))]
            case .tokenMethod: [tokenCall(of: tokenAmount(for: .sign(.transaction)))]
            case .method, .anyCall: [call(of: contract)]
            }
        if programs.permitted != [] { deeds.append("run programs \(RuleMark.unread)") }
        if features.permitted.contains(.staking) { deeds.append("stake \(RuleMark.anyAmount), \(RuleMark.uncounted)") }
        if let channels = channels.permitted, !channels.isEmpty {
            let listed = Self.list(channels.map(\.description), or: "channels")
            deeds.append("make these payments to \(RuleMark.otherChains), through \(listed)")
        }
        if features.permitted.contains(.trades) { deeds.append("trade with \(RuleMark.anyone)") }
        if features.permitsCancelling { deeds.append("cancel transactions") }
        return deeds
    }

    private var typedDataDeed: String {
        let signing = "sign \(ForeignText.quoted(String((kind.primaryType ?? "").prefix(64))))"
        let tokens = tokenAmount(for: .sign(.typedData))
        switch kind.typedData {
        case .notAllowed, .anyContent: return "\(signing) with \(RuleMark.any) content"
        case .withoutLimits:
            return arguments.subject == .nothing
                ? "\(signing) with \(RuleMark.any) content" : "\(signing), \(RuleMark.whatever) that pays"
        case .ofToken: return "\(signing) to give \(tokens) to \(payees)"
        case .namingTokens:
            return "\(signing) to give \(tokens) to \(payees)"
                + (permitsUnreadWitness ? ", or to anyone named in its \(RuleMark.unread) witness" : "")
        case .safePayments:
            return "have the Safe \(kind.transactions.isCall ? tokenCall(of: tokens) : payment(of: tokens))"
        case .safeCalls:
            let contracts = receivers.payees == nil ? "\(RuleMark.any) contract" : payees
            return "have the Safe \(call(of: contracts))"
        }
    }

    /// With an unread witness, the spender is the receiver, so it must pass both `arguments` and `to`.
    private var permitsUnreadWitness: Bool {
        guard kind.primaryType?.hasSuffix("WitnessTransferFrom") == true else { return false }
        let bound = arguments.bounds.first { $0.path == [.field("spender")] }
        guard let spenders = bound?.choices, let listed = receivers.payees else { return true }
        return spenders.contains(.payer) || listed.contains { spenders.contains(.value(.address($0.address))) }
    }

    /// Tokens, coins, or both.
    private func payment(of tokenAmount: String) -> String {
        if coins.limit == .nothing { return "pay \(tokenAmount) to \(payees)" }
        return tokens.limit == .nothing
            ? "pay \(coinAmount) to \(payees)" : "pay \(coinAmount) and \(tokenAmount) to \(payees)"
    }

    private func tokenCall(of amount: String) -> String {
        switch kind.transactions.signature.flatMap({ TokenMethod(rawValue: $0.canonical) }) {
        case .approve: "allow \(payees) to spend \(amount)\(withCoins)"
        case .transferFrom: "pay \(amount) to \(payees)\(withCoins), out of \(RuleMark.others)' allowances"
        case .transfer, nil: "pay \(amount) to \(payees)\(withCoins)"
        }
    }

    private func call(of contract: String) -> String {
        guard let signature = kind.transactions.signature else {
            return "make \(RuleMark.any) call to \(contract)\(withCoins)"
        }
        let method = signature.canonical.prefix { $0 != "(" }
        return "call \(method) on \(contract)\(withCoins), \(RuleMark.whatever) that does"
    }

    // MARK: Amounts and receivers

    private var withCoins: String { coins.limit == .nothing ? "" : " with \(coinAmount)" }

    /// What stands before the name of an asset without a limit.
    private var anyAmount: String { budgets.isEmpty ? "\(RuleMark.anyAmount) of " : "" }

    private var coinAmount: String {
        guard let network = kind.network else { return "coins" }
        let (coin, isPlain) = (network.coin, !network.family.hasManyCoins)
        switch coins.limit.quantity {
        case nil: return anyAmount + (isPlain ? coin.symbol : "coins")
        case .units(let amount):
            let number = amount.text(decimals: coin.decimals).withThousands
            return "up to \(number) \(isPlain ? coin.symbol : ScreenPhrase.unnamedCoin.rawValue)"
        case let quantity?: return "up to \(quantity.words)"
        }
    }

    private func tokenAmount(for subject: OperationKind) -> String {
        let named = kind.isContractTheToken(of: subject) ? contract.address ?? domain.verifyingContract : nil
        let token = named.map(names.shortText) ?? (budgets.isEmpty ? "\(RuleMark.any) token" : "tokens")
        switch tokens.limit.quantity {
        case nil: return anyAmount + token
        case .units(let amount): return "up to \(amount.description.withThousands) of the smallest unit of \(token)"
        case let quantity?: return "up to \(quantity.words)"
        }
    }

    private var payees: String {
        guard let payees = receivers.payees else { return RuleMark.anyone.rawValue }
        let listed =
            payees.count > Self.mostNames
            ? "\(payees.count) addresses" : Self.list(payees.map(names.shortText), or: "addresses")
        guard let own = receivers.ownWallets else { return listed }
        return (payees.isEmpty ? "" : "\(listed), or to ") + "your own wallets (\(own.words(in: names)))"
    }

    /// Such as `a, b or c`, or `4 callers`.
    private static func list(_ texts: some Collection<String>, or plural: String, last word: String = "or") -> String {
        guard texts.count <= mostNames else { return "\(texts.count) \(plural)" }
        let sorted = texts.sorted()
        guard sorted.count > 1, let last = sorted.last else { return sorted.joined() }
        return "\(sorted.dropLast().joined(separator: ", ")) \(word) \(last)"
    }
}
