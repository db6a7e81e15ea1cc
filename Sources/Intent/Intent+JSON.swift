// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
package import TextFormats

// The `intent` of a dry run and of an entry in the audit log. `docs/api.md` describes it. It has no call data and
// no memo, so its size is bounded by the number of its actions.

extension Intent {
    /// The facts of the intent, with some of its actions.
    ///
    /// - Parameter places: of the actions; the fee comes only with the last ones.
    package func json(names: Names, actions places: Range<Int>? = nil) -> JSONValue {
        let speller = Speller(self, names: names)
        let places = places ?? actions.indices
        let fee = places.upperBound == actions.count ? fee : nil
        return .fields([
            "kind": .string(kind.rawValue), "chain": .string(network.name),
            "chain_id": chainID?.json,
            "from": payer.map { .string($0.description) },
            "primary_type": typedMessage.map { .string(String($0.primaryType.unicodeScalars.prefix(64))) },
            "actions": .array(actions[places].map { .object($0.members(speller)) }),
            "fee": fee.map { .object(speller.members(Money($0.amount, .coin))) },
        ])
    }
}

extension ChainID {
    /// A number, if every JSON library reads it exactly.
    fileprivate var json: JSONValue {
        guard let number, number.bitCount <= 53 else { return .string(description) }
        return .number(number.low)
    }
}

extension Action {
    fileprivate func members(_ speller: Speller) -> [JSONMember] {
        func action(_ word: String, to address: Address? = nil) -> [JSONMember] {
            .texts(["action": word, "to": address?.description, "name": address.flatMap(speller.name)])
        }
        switch self {
        case .pay(let transfer): return action("pay", to: transfer.receiver.address) + speller.members(transfer.money)
        case .allow(let transfer):
            return action("allow", to: transfer.receiver.address) + speller.members(transfer.money)
        case .change(let transfer):
            return action("change", to: transfer.receiver.address) + speller.members(transfer.money)
        case .stake(let transfer):
            return action("stake", to: transfer.receiver.address) + speller.members(transfer.money)
        case .unstake(let unstaking):
            return action("unstake", to: unstaking.source) + (unstaking.money.map(speller.members) ?? [])
        case .trust(let limit, _): return action("trust") + speller.members(limit)
        case .call(let call):
            let selector = "0x" + Hex.encode(Array(call.data.prefix(4)))
            let coins = call.value == .zero ? [] : speller.members(Money(call.value, .coin))
            return action("call", to: call.contract) + .texts(["method": call.method, "selector": selector]) + coins
        case .deploy(_, let value): return action("deploy") + speller.members(Money(value, .coin))
        case .delegate(let delegation): return action("delegate", to: delegation.target)
        case .memo(let memo): return action("memo") + [JSONMember(name: "bytes", value: .number(memo.bytes.count))]
        case .unread(let unread):
            guard case .instruction(let instruction) = unread.reach else { return action("unread") }
            return action("unread", to: instruction.program)
        }
    }
}

extension Speller {
    fileprivate func members(_ money: Money) -> [JSONMember] {
        let unit = unit(of: money.asset)
        let asset = money.asset == .coin ? "coin" : money.asset.contract?.description ?? "token"
        return .texts(["asset": asset, "amount": "\(money.amount)", "symbol": unit?.symbol])
            + (unit.map { [JSONMember(name: "decimals", value: .number($0.decimals))] } ?? [])
    }
}

extension [JSONMember] {
    fileprivate static func texts(_ pairs: KeyValuePairs<String, String?>) -> [JSONMember] {
        pairs.compactMap { name, text in text.map { JSONMember(name: name, value: .string($0)) } }
    }
}
