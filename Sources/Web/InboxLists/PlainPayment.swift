// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Decimals
import GatewayAPI
import TextFormats

/// A request that pays one amount of a known asset to one recipient, and does nothing else.
///
/// It's read only from the text that approvers sign. Every line must be one that is known to be harmless, because a
/// person who approves a list sees none of them.
package struct PlainPayment: Equatable, Sendable {
    /// A symbol from the rules, on one chain.
    package struct Asset: Hashable, Sendable {
        package let symbol: String
        /// Such as `Base`, `solana` or `ethereum 31337`.
        package let chain: String

        /// Such as `Base`, `Solana` or `EVM chain 31337`, as in the console.
        package var chainTitle: String {
            let evm = "ethereum "
            if chain.hasPrefix(evm) { return "EVM chain \(chain.dropFirst(evm.count))" }
            return "\(chain.prefix(1).uppercased())\(chain.dropFirst())"
        }
    }

    /// An amount in whole units.
    package struct Money: Equatable, Sendable {
        package let amount: DecimalAmount
        package let asset: Asset

        /// Such as `1,250.50 USDC on Base`.
        package var words: String { "\(amount) \(asset.symbol) on \(asset.chainTitle)".asMoney }
    }

    private static let operation = "Sign a transaction"
    private static let tokenMethod = "transfer(address,uint256)"

    package let money: Money
    /// The most that it can cost besides.
    package let fee: Money
    /// The paying address, as the text has it.
    package let sender: String
    /// An address, with its name if the rules have one. For a token account, it's the owner if that is known.
    package let recipient: String
    /// The address that is paid and, for a token account, its owner if that is known.
    package let addresses: [String]
    /// False for a stranger.
    package let isKnownRecipient: Bool
    /// Whether the recipient is a token account whose owner the summary doesn't name.
    let isOwnerUnknown: Bool

    /// nil unless the text is that of a plain payment.
    package init?(_ text: ApprovalText) {
        guard !text.isForMembers, let lines = Self.lines(of: text), lines[.operation] == Self.operation,
            let sender = lines[.from], let network = lines[.chain], let pay = lines[.pay], let feeLine = lines[.fee]
        else { return nil }
        let chain = Self.chain(network, identifier: lines[.chainID])

        var line = LineReader(pay)
        guard let money = line.money(on: chain), line.skip(.to), var recipient = line.address() else { return nil }
        let account = recipient
        let isToTokenAccount = line.skip(.tokenAccount)
        var isOwnerUnknown = isToTokenAccount
        if isToTokenAccount {
            guard line.address() != nil else { return nil }
            if line.skip(";") {
                guard line.skip(.accountOwner), let owner = line.address() else { return nil }
                recipient = owner
                isOwnerUnknown = false
            }
        } else {
            // Solana names the payer again.
            _ = line.skip(", from \(sender)")
        }
        guard line.isAtEnd, Self.areRoutine(text.details, isCall: lines[.call] != nil, isToTokenAccount) else {
            return nil
        }
        if let call = lines[.call], !Self.isTransfer(call, of: money.asset.symbol) { return nil }

        // A remark after the fee only says what it includes, or who pays it.
        line = LineReader(feeLine)
        _ = line.skip("\(ScreenPhrase.atMost.rawValue) ")
        guard let fee = line.money(on: chain, mayBeUnnamed: true) else { return nil }

        self.money = money
        self.fee = fee
        self.sender = sender
        self.recipient = recipient
        addresses = [account, recipient].map { named in String(named.prefix { $0 != " " }) }
        self.isOwnerUnknown = isOwnerUnknown
        isKnownRecipient = lines[.unnamed] == nil
    }

    /// nil if the summary has a line twice, or one that a plain payment doesn't have.
    private static func lines(of text: ApprovalText) -> [SummaryLabel: String]? {
        var lines: [SummaryLabel: String] = [:]
        for line in text.summary {
            guard let label = SummaryLabel(rawValue: line.label), lines[label] == nil else { return nil }
            switch label.role {
            case .circumstance, .payment, .recipientNote: lines[label] = line.text
            case .sum, .recipientAlarm, .otherEffect, .alarm: return nil
            }
        }
        return lines
    }

    /// Any other detail, such as a memo, can decide who gets the money.
    private static func areRoutine(_ details: [ApprovalText.Line], isCall: Bool, _ isToTokenAccount: Bool) -> Bool {
        // A line without a label continues the one above.
        details.map(\.label).filter { !$0.isEmpty }.allSatisfy { name in
            guard let label = DetailLabel(rawValue: name) else {
                return isCall && name.hasPrefix("\(ScreenPhrase.argument.rawValue) ")
            }
            // The fee includes the rent of the recipient's new token account.
            return label.role != .unusual || label == .create && isToTokenAccount
        }
    }

    /// Coins that go with a call are at the end of its line.
    private static func isTransfer(_ call: String, of symbol: String) -> Bool {
        var line = LineReader(call)
        guard line.skip(tokenMethod), line.skip(.of), line.address() != nil else { return false }
        _ = line.skip(" (\(symbol))")
        return line.isAtEnd
    }

    /// The enclave writes a known EVM chain as `8453 (Base)`. Elsewhere, a caller can choose the ID's letters.
    private static func chain(_ network: String, identifier: String?) -> String {
        let name = String(network.prefix { $0 != ";" })
        guard let identifier else { return name }
        let title = identifier.drop(while: \.isNumber)
        let isKnown = name == "ethereum" && title.hasPrefix(" (") && title.hasSuffix(")")
        return isKnown ? String(title.dropFirst(2).dropLast()) : "\(name) \(identifier)"
    }
}

/// Reads a line of a summary from left to right.
private struct LineReader {
    private var rest: Substring.UTF8View

    init(_ line: String) { rest = line[...].utf8 }

    var isAtEnd: Bool { rest.isEmpty }

    mutating func skip(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }

    mutating func skip(_ phrase: ScreenPhrase) -> Bool { skip(" \(phrase.rawValue) ") }

    /// Such as `0.5 ETH (500000000000000000 wei)`.
    mutating func money(on chain: String, mayBeUnnamed: Bool = false) -> PlainPayment.Money? {
        guard let amount = DecimalAmount(word(with: ".")), skip(" ") else { return nil }
        let unnamed = ScreenPhrase.unnamedCoin.rawValue
        let symbol = mayBeUnnamed && skip(unnamed) ? unnamed : word(with: "._-")
        guard !symbol.isEmpty, symbol != ScreenPhrase.of.rawValue else { return nil }
        if skip(" (") {
            guard DecimalAmount(word()) != nil, skip(" \(ScreenPhrase.wei.rawValue))") else { return nil }
        }
        return PlainPayment.Money(amount: amount, asset: PlainPayment.Asset(symbol: symbol, chain: chain))
    }

    /// An address, and its name in quotation marks if it has one.
    mutating func address() -> String? {
        let address = word()
        guard !address.isEmpty else { return nil }
        guard skip(" (\"") else { return address }
        // A name can have quotation marks of its own, as in `UAB "Pavyzdys"`.
        guard let end = rest.indices.first(where: { Self.closesName(rest[$0...]) }) else { return nil }
        let name = String(decoding: rest[..<end], as: UTF8.self)
        rest = rest[end...].dropFirst(2)
        return "\(address) (\"\(name)\")"
    }

    private static func closesName(_ text: Substring.UTF8View) -> Bool {
        text.starts(with: "\")".utf8) && text.dropFirst(2).first.map(" ;,".utf8.contains) ?? true
    }

    /// Letters and digits of ASCII, and these marks.
    private mutating func word(with marks: String = "") -> String {
        take { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20) || marks.utf8.contains($0) }
    }

    private mutating func take(while belongs: (UInt8) -> Bool) -> String {
        let taken = rest.prefix(while: belongs)
        rest = rest[taken.endIndex...]
        return String(decoding: taken, as: UTF8.self)
    }
}
