// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import TextFormats

/// A step from the arguments to a value inside them.
package enum ArgumentStep: Hashable, Sendable {
    case field(String)
    /// Every element of an array.
    case each
}

/// The way from the arguments to some values.
package typealias ArgumentPath = [ArgumentStep]

extension ArgumentPath {
    /// Such as `orders[].amount`.
    var text: String {
        reduce("") { text, step in
            guard case .field(let name) = step else { return text + "[]" }
            return text.isEmpty ? name : "\(text).\(name)"
        }
    }

    /// The values at this path, each with its place; nil if there is no such path.
    fileprivate func values(in root: Value) -> [NamedValue]? {
        var found = [NamedValue("", root)]
        for step in self {
            var next: [NamedValue] = []
            for outer in found {
                switch (step, outer.value) {
                case (.field(let name), .tuple(let fields)):
                    guard let value = fields[name] else { return nil }
                    next.append(NamedValue(outer.name.isEmpty ? name : "\(outer.name).\(name)", value))
                case (.each, .list(let values)):
                    next += values.enumerated().map { NamedValue("\(outer.name)[\($0)]", $1) }
                default: return nil
                }
            }
            found = next
        }
        return found
    }
}

/// A number in an entry of `arguments`.
package enum ArgumentNumber: Hashable, Sendable {
    case plain(Integer)
    case amount(Quantity)

    /// nil if its symbol names no asset on this chain.
    package func value(on chainID: ChainID?) -> Integer? {
        switch self {
        case .plain(let number): number
        case .amount(let quantity): quantity.amount(on: chainID).map { Integer($0) }
        }
    }

    var text: String {
        switch self {
        case .plain(let number): number.description
        case .amount(let quantity): quantity.text
        }
    }

    /// For a refusal. A plain number can be an ID or a time, so it gets no separators.
    var words: String {
        if case .amount(let quantity) = self { quantity.words } else { text }
    }
}

/// The entry of one argument. One without any test is `"any"`.
package struct ArgumentBound: Equatable, Sendable {
    /// An element of `in`.
    package enum Choice: Hashable, Sendable {
        case value(Value)
        case amount(Quantity)
        /// `"self"`.
        case payer
    }

    package let path: ArgumentPath
    /// nil for any value.
    package let choices: Set<Choice>?
    package let lowest: ArgumentNumber?
    package let highest: ArgumentNumber?
    /// The asset of which the argument is an amount that the contract gets, on each of the rule's chains.
    package let spends: [Names.KnownAsset]
    /// The amounts among the choices, which no hash finds.
    private let amounts: [Quantity]

    init(
        at path: ArgumentPath, choices: Set<Choice>? = nil, lowest: ArgumentNumber? = nil,
        highest: ArgumentNumber? = nil,
        spends: [Names.KnownAsset] = []
    ) {
        self.path = path
        self.choices = choices
        self.lowest = lowest
        self.highest = highest
        self.spends = spends
        amounts = (choices ?? []).compactMap { if case .amount(let quantity) = $0 { quantity } else { nil } }.sorted {
            $0.text < $1.text
        }
    }

    /// The asset of `spends` on a chain.
    package func spentAsset(on chainID: ChainID?) -> Names.KnownAsset? {
        let assets = spends.filter { $0.isOn(chainID) }
        return assets.count == 1 ? assets[0] : nil
    }

    /// The sum of the values, if they are spent.
    func spent(in arguments: Value, on chainID: ChainID?) -> Money? {
        guard let asset = spentAsset(on: chainID), let found = path.values(in: arguments) else { return nil }
        return Money(found.compactMap(\.value.asAmount).reduce(.zero, +), asset.asset)
    }

    /// Whether `in` has all the values. Without the wallet, `"self"` is taken to hold.
    func lists(_ arguments: Value, in intent: Intent) -> Bool {
        guard let choices, !choices.contains(.payer) || intent.payer != nil else { return true }
        return ArgumentBound(at: path, choices: choices).objection(to: arguments, in: intent) == nil
    }

    func objection(to arguments: Value, in intent: Intent) -> Wording? {
        guard let found = path.values(in: arguments) else {
            return "\(TheRule.opening) requires the argument \"\(path.text)\", which this request doesn't have"
        }
        guard spends.isEmpty || spentAsset(on: intent.chainID) != nil else {
            return """
                \(TheRule.opening) counts the argument "\(path.text)" as a payment of \(spends[0].symbol), but \
                "assets" doesn't list that token on this chain
                """
        }
        let listed = Set(amounts.compactMap { $0.amount(on: intent.chainID) })
        for argument in found {
            guard let flaw = flaw(of: argument.value, among: listed, in: intent) else { continue }
            return """
                \(TheRule.opening) doesn't permit this value for \(argument.name). The value is \
                \(words(argument.value, on: intent.chainID)), \(flaw)
                """
        }
        return nil
    }

    private func flaw(of value: Value, among listed: Set<Amount>, in intent: Intent) -> Wording? {
        if let choices, !choices.contains(.value(value)), value.asAmount.map(listed.contains) != true {
            guard choices.contains(.payer) else { return "which isn't on the allowlist" }
            guard let payer = intent.payer else { return #"and without the wallet it can't be compared with "self""# }
            if value != .address(payer) { return "but the paying account is \(payer)" }
        }
        guard lowest != nil || highest != nil || !spends.isEmpty else { return nil }
        guard case .number(let number) = value, spends.isEmpty || !number.isNegative else {
            return "which isn't a valid amount"
        }
        if let lowest, lowest.value(on: intent.chainID).map({ number >= $0 }) != true {
            return "but the minimum is \(lowest.words)"
        }
        if let highest, highest.value(on: intent.chainID).map({ number <= $0 }) != true {
            return "but the limit is \(highest.words)"
        }
        return nil
    }

    /// A caller's value. Texts and bytes are only counted, because they can be long.
    private func words(_ value: Value, on chainID: ChainID?) -> Wording {
        switch value {
        case .number(let number):
            guard let amount = value.asAmount, let asset = unit(on: chainID) else { return "\(number)" }
            return "\(Money(amount, asset.asset))"
        case .truth(let truth): return "\(truth)"
        case .address(let address): return "\(address)"
        case .bytes(let bytes): return bytes.count <= 32 ? "0x\(Hex.encode(bytes))" : "\(bytes.count) bytes"
        case .text(let text): return "a string of \(text.count) bytes"
        case .list, .tuple: return "an array or a struct"
        }
    }

    private func unit(on chainID: ChainID?) -> Names.KnownAsset? {
        guard case .amount(let quantity) = highest ?? lowest else { return spentAsset(on: chainID) }
        return quantity.entries.first { $0.asset.chainID == chainID }?.asset
    }

    /// For members.
    func text(in names: RuleNames) -> String {
        let listed = choices?.map { choice in
            switch choice {
            case .value(let value): names.text(value)
            case .amount(let quantity): quantity.text
            case .payer: "the paying account"
            }
        }
        let parts = [
            listed.map { Set($0).listed }, lowest.map { "at least \($0.text)" }, highest.map { "at most \($0.text)" },
            spends.first.map { "pays \($0.symbol) to the contract" },
        ].compactMap(\.self)
        return parts.isEmpty ? "ANY" : parts.joined(separator: "; ")
    }
}
