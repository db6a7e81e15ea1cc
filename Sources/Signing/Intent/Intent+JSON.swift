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
            "actions": .array(actions[places].map { $0.json(speller) }),
            "fee": fee?.json(speller),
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
    fileprivate func json(_ speller: Speller) -> JSONValue {
        var object = Members(speller)
        switch self {
        case .pay(let transfer): object.add("pay", transfer)
        case .allow(let transfer): object.add("allow", transfer)
        case .change(let transfer): object.add("change", transfer)
        case .stake(let transfer): object.add("stake", transfer)
        case .unstake(let unstaking):
            object.add(action: "unstake", to: unstaking.source)
            if let money = unstaking.money { object.add(money) }
        case .trust(let limit, _):
            object.add(action: "trust")
            object.add(limit)
        case .call(let call):
            object.add(action: "call", to: call.contract)
            object.add("method", text: call.method)
            object.add("selector", text: "0x" + Hex.encode(Array(call.data.prefix(4))))
            if call.value != .zero { object.add(Money(call.value, .coin)) }
        case .deploy(_, let value):
            object.add(action: "deploy")
            object.add(Money(value, .coin))
        case .delegate(let delegation): object.add(action: "delegate", to: delegation.target)
        case .memo(let memo):
            object.add(action: "memo")
            object.add("bytes", number: memo.bytes.count)
        case .unread(let unread):
            let program: Address? = if case .instruction(let call) = unread.reach { call.program } else { nil }
            object.add(action: "unread", to: program)
        }
        return object.json
    }
}

extension Fee {
    fileprivate func json(_ speller: Speller) -> JSONValue {
        var object = Members(speller)
        object.add(Money(amount, .coin))
        return object.json
    }
}

/// The members of an action or a fee, in the order in which they are added. Those without a value are left out.
private struct Members {
    private let speller: Speller
    private var list: [JSONMember] = []

    init(_ speller: Speller) {
        self.speller = speller
        list.reserveCapacity(9)
    }

    var json: JSONValue { .object(list) }

    mutating func add(_ name: String, text: String?) {
        if let text { list.append(JSONMember(name: name, value: .string(text))) }
    }

    mutating func add(_ name: String, number: Int?) {
        if let number { list.append(JSONMember(name: name, value: .number(number))) }
    }

    mutating func add(action: String, to address: Address? = nil, owner: Address? = nil) {
        add("action", text: action)
        add("to", text: address?.description)
        add("owner", text: owner?.description)
        add("name", text: address.flatMap(speller.name) ?? owner.flatMap(speller.name))
    }

    mutating func add(_ action: String, _ transfer: Transfer) {
        add(action: action, to: transfer.receiver.address, owner: transfer.owner)
        add("channel", text: transfer.channel?.description)
        if !transfer.isWholeBalance { add(transfer.money) }
    }

    mutating func add(_ money: Money) {
        let unit = speller.unit(of: money.asset)
        add("asset", text: money.asset == .coin ? "coin" : money.asset.contract?.description ?? "token")
        add("amount", text: money.amount.description)
        add("symbol", text: unit?.symbol)
        add("decimals", number: unit?.decimals)
    }
}
