// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import SignedOperations
import TextFormats

extension PayingAccount {
    /// Such as `Base`, or `ethereum 7` for a chain without a known name.
    package var chainWords: String {
        let known = chain == Network.ethereum.name ? EVMChain.all.first { String($0.identifier) == chainID } : nil
        return known?.name ?? chain + (chainID.map { " \($0)" } ?? "")
    }

    /// Such as `on Base, from 0x…`.
    package var words: String { "on \(chainWords)" + (address.map { ", from \($0)" } ?? "") }
}

extension Movement {
    /// In the smallest unit.
    package var amount: Amount? {
        guard let units else { return nil }
        if let small = UInt64(units) { return Amount(small) }
        // A fee can have more digits than `Amount` accepts from a caller.
        return Amount(bytes: Amount.converted(units.utf8.map { $0 & 0x0F }, from: 10, to: 256))
    }

    /// The amount in whole units; nil if the rules did not name the asset.
    package var wholeUnits: String? { decimals.flatMap { amount?.text(decimals: Int($0)) } }

    /// The amount with its asset; nil for an action without one.
    package var money: String? {
        guard let units else { return nil }
        if let wholeUnits, let symbol { return "\(wholeUnits) \(symbol)" }
        let name =
            switch asset {
            case Self.coin: "the coin"
            case Self.unnamedToken: "a token"
            default: "the token \(asset ?? "")"
            }
        return "\(units) of the smallest unit of \(name)"
    }

    /// For people.
    package var words: String {
        let money = self.money?.asMoney
        let ofOwner = owner.map { " of \($0)" } ?? ""
        let target = recipient.map { $0 + ofOwner + (name.map { " (\"\($0)\")" } ?? "") }
        if paysNothingToItself { return "cancel: pay nothing to \(target ?? ""), the sender itself" }
        switch action {
        case .fee: return "fee of at most \(money ?? "")"
        case .call: return "call \(method ?? "") of \(target ?? "")" + (money.map { ", with \($0)" } ?? "")
        case .unread, .delegate: return actionName.uppercased() + (target.map { " \($0)" } ?? "")
        case .unstake:
            return [actionName, money, target.map { "from \($0)" }].compactMap(\.self).joined(separator: " ")
        case .pay, .allow, .change, .stake, .trust, .deploy, .memo, .unknown:
            let words = [actionName, money, target.map { "to \($0)" }, channel.map { "through \($0)" }]
            return words.compactMap(\.self).joined(separator: " ")
        }
    }
}
