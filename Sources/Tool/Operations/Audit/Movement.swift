// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import Intent
import Networks
import Protocol
import TextFormats

/// One action in an entry of the audit log, or its fee.
package struct Movement: Sendable {
    /// An action's word, or `fee`.
    package let action: String
    package let chain: String
    package let chainID: String?
    package let payer: String?
    package let receiver: String?
    /// Set if the receiver is the token account of an address that the rules name.
    package let owner: String?
    /// The name that the rules give the receiver, or its owner.
    package let name: String?
    /// Set if the receiver is on another chain.
    private let channel: String?
    package let method: String?
    /// `coin`, a token's contract, or `token` if the transaction does not name it.
    package let asset: String?
    package let symbol: String?
    package let decimals: Int?
    /// In the smallest unit.
    package var amount: Amount?

    fileprivate init(_ json: JSONValue, _ action: String?, of intent: JSONValue) {
        self.action = action ?? json.text("action") ?? ""
        chain = intent.text("chain") ?? ""
        chainID = intent.digits("chain_id")
        payer = intent.text("from")
        receiver = json.text("to")
        owner = json.text("owner")
        name = json.text("name")
        channel = json.text("channel")
        method = json.text("method") ?? json.text("selector")
        asset = json.text("asset")
        symbol = json.text("symbol")
        decimals = json.digits("decimals").flatMap { UInt8($0) }.map(Int.init)
        amount = json.digits("amount").flatMap {
            Amount(bytes: Amount.converted($0.utf8.map { $0 & 0x0F }, from: 10, to: 256))
        }
    }

    /// The amount in whole units; nil if the rules did not name the asset.
    package var wholeUnits: String? { decimals.flatMap { amount?.text(decimals: $0) } }

    /// The amount with its asset; nil for an action without one.
    package var money: String? {
        guard let amount else { return nil }
        if let wholeUnits, let symbol { return "\(wholeUnits) \(symbol)" }
        let name = asset ?? ""
        return
            "\(amount) of the smallest unit of \(["coin": "the coin", "token": "a token"][name] ?? "the token \(name)")"
    }

    /// Such as `ethereum 1`.
    package var place: String { chain + (chainID.map { " \($0)" } ?? "") }

    /// For people, such as `Base`; ``place`` for a chain without a known name.
    fileprivate var placeWords: String {
        guard chain == Network.ethereum.name else { return place }
        return EVMChain.all.first { String($0.identifier) == chainID }?.name ?? place
    }

    /// Such as `on Base, from 0x…`.
    package var source: String { "on \(placeWords)" + (payer.map { ", from \($0)" } ?? "") }

    /// For people.
    package var words: String {
        let money = self.money?.withThousands
        let ofOwner = owner.map { " of \($0)" } ?? ""
        let target = receiver.map { $0 + ofOwner + (name.map { " (\"\($0)\")" } ?? "") }
        if paysNothingToItself { return "cancel: pay nothing to \(target ?? ""), the sender itself" }
        switch action {
        case "fee": return "fee of at most \(money ?? "")"
        case "call": return "call \(method ?? "") of \(target ?? "")" + (money.map { ", with \($0)" } ?? "")
        case "unread", "delegate": return action.uppercased() + (target.map { " \($0)" } ?? "")
        case "unstake": return [action, money, target.map { "from \($0)" }].compactMap(\.self).joined(separator: " ")
        default:
            let words = [action, money, target.map { "to \($0)" }, channel.map { "through \($0)" }]
            return words.compactMap(\.self).joined(separator: " ")
        }
    }

    /// The movement after a token's method tells all its arguments.
    fileprivate var omitsContent: Bool {
        guard action != "call" else { return method.flatMap(TokenMethod.init) == nil }
        return ["memo", "unread", "deploy", "delegate"].contains(action)
    }

    /// Whether it only accompanies a payment: a fee, change, a memo, or the call of a token, whose transfer follows.
    var isIncidental: Bool {
        if action == "call" { return amount == nil && method.flatMap(TokenMethod.init) != nil }
        return ["fee", "change", "memo"].contains(action)
    }

    /// Whether it is the one action of a cancellation.
    var paysNothingToItself: Bool {
        guard action == "pay", asset == "coin", amount == .zero, let payer, receiver == payer else { return false }
        return Network.all.contains { $0.name == chain && $0.family.hasCancellations }
    }

    /// Whether it is of this asset: a symbol, a contract, or `coin`.
    package func isOf(asset text: String) -> Bool {
        [symbol, asset].contains { $0?.lowercased() == text.lowercased() }
    }
}

extension AuditFacts {
    /// The wallet's name, and the mark of an imported key; nil if it has neither.
    package var walletWords: String? {
        let parts = [walletName.map { "wallet \(ForeignText.quoted($0))" }, isImported ? "IMPORTED key" : nil]
        let words = parts.compactMap(\.self)
        return words.isEmpty ? nil : words.joined(separator: ", ")
    }
}

extension AuditEntry {
    /// Its actions, then its fee. Entries of earlier releases have none.
    package var movements: [Movement] {
        guard let intent = event.facts.intent, case .array(let actions) = intent.member("actions") else { return [] }
        return actions.map { Movement($0, nil, of: intent) }
            + (intent.member("fee").map { [Movement($0, "fee", of: intent)] } ?? [])
    }

    /// Its first line for people. The log's text says `ethereum` for every EVM chain, so this names the chain.
    package var headline: String {
        guard let movement = movements.first, movement.chain == Network.ethereum.name else { return words }
        return words.replacing(
            " on \(movement.chain) with the wallet ", with: " on \(movement.placeWords) with the wallet ")
    }

    /// The chain id in its intent.
    package var chainID: String? { event.facts.intent?.digits("chain_id") }

    /// Whether its movements were signed, and not refused.
    package var isSigned: Bool { event.kind == .signature || event.kind == .actions }

    /// Whether it is about a message, which by itself pays nothing.
    var isOfMessage: Bool { event.facts.intent?.text("kind") == SigningKind.message.rawValue }

    /// Whether texts or data were signed of which the log keeps only the hash.
    package var omitsContent: Bool {
        guard isSigned, let kind = event.facts.intent?.text("kind") else { return false }
        return kind != SigningKind.transaction.rawValue || movements.contains(where: \.omitsContent)
    }

    /// Whether it is about a wallet.
    ///
    /// - Parameter text: the wallet's name at that time, the start of its id, or an address that pays.
    package func isOf(wallet text: String) -> Bool {
        if event.facts.walletName == text { return true }
        let text = text.lowercased()
        if event.facts.intent?.text("from")?.lowercased() == text { return true }
        if let wallet = event.facts.wallet { return Hex.encode(wallet).hasPrefix(text) }
        // Earlier releases name a wallet only in the text, by 16 digits.
        return event.text.contains("the wallet \(text.prefix(16))")
    }
}

extension JSONValue {
    /// A member that is a text or a number.
    fileprivate func digits(_ name: String) -> String? {
        switch member(name) {
        case .string(let text): text
        case .integer(let number): "\(number.magnitude)"
        default: nil
        }
    }
}

/// The sums of signed movements, for each chain and asset.
package struct MovementTotals: Sendable {
    private var sums: [[String?]: (label: String, sum: Movement)] = [:]

    package init() {}

    /// Counts a movement. Change, and actions without an amount, do not count.
    package mutating func add(_ movement: Movement) {
        let labels = [
            "pay": "Signed", "call": "Signed", "deploy": "Signed", "allow": "Allowed", "stake": "Staked",
            "fee": "Fees, at most",
        ]
        guard let label = labels[movement.action], let amount = movement.amount, amount != .zero else { return }
        let key = [label, movement.place, movement.asset]
        // The newest entry that has a symbol names the asset.
        var sum = movement.symbol == nil ? sums[key]?.sum ?? movement : movement
        sum.amount = (sums[key]?.sum.amount ?? .zero) + amount
        sums[key] = (label, sum)
    }

    /// One line for each sum.
    package var rows: [Statement] {
        sums.values.map { ($0.label, "\($0.sum.money?.withThousands ?? "") on \($0.sum.placeWords)") }.sorted {
            ($1.0, $0.1) < ($0.0, $1.1)
        }
    }
}
