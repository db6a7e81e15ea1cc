// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// What the messages of a transaction do.
struct CosmosMessages {
    /// The types that are read.
    private enum Kind: String {
        case send = "/cosmos.bank.v1beta1.MsgSend"
        case multiSend = "/cosmos.bank.v1beta1.MsgMultiSend"
        case delegate = "/cosmos.staking.v1beta1.MsgDelegate"
        case redelegate = "/cosmos.staking.v1beta1.MsgBeginRedelegate"
        case undelegate = "/cosmos.staking.v1beta1.MsgUndelegate"
        case withdrawReward = "/cosmos.distribution.v1beta1.MsgWithdrawDelegatorReward"
        case grant = "/cosmos.authz.v1beta1.MsgGrant"
        case grantAllowance = "/cosmos.feegrant.v1beta1.MsgGrantAllowance"
        case addAuthenticator = "/osmosis.smartaccount.v1beta1.MsgAddAuthenticator"

        static let handingOver: [Kind] = [.grant, .grantAllowance, .addAuthenticator]
    }

    /// With the owner's prefix, once a message has named the owner.
    private(set) var family: CosmosFamily
    private let chain: ChainID
    private(set) var effects = Effects()
    /// nil while no message that is read has named it.
    private(set) var owner: Address?
    /// Whether a receiver is on another chain.
    private(set) var crossesChains = false

    init(_ family: CosmosFamily, on chain: ChainID) {
        self.family = family
        self.chain = chain
    }

    mutating func read(_ bytes: [UInt8], place: String) throws {
        let (type, value) = try ProtobufMessage.any(bytes, name: place)
        let isIBC = type.elementsEqual(IBCTransfer.type.utf8)
        let transfer = isIBC ? IBCTransfer(value, in: family) : nil
        if let transfer, transfer.onlyPays, isOnThisChain(transfer.sender) {
            try note(owner: transfer.sender, "sender")
            transfer.add(to: &effects, place: place)
            crossesChains = true
            return
        }
        guard let kind = String(validating: type, as: UTF8.self).flatMap(Kind.init) else {
            effects.details.append(Detail(place, text: type))
            var what = place
            if let transfer, !transfer.onlyPays {
                effects.details += transfer.claims
                what += ", an IBC transfer whose memo can forward the money or call a contract,"
            } else if isIBC {
                what += ", an IBC transfer with an unusual port, sender, recipient or field,"
            }
            // Some messages carry others, such as MsgExec.
            effects.unread(what, value, handsOver: Kind.handingOver.contains { value.contains(text: $0.rawValue) })
            return
        }
        if Kind.handingOver.contains(kind) { effects.details.append(Detail(place, data: value)) }
        try ProtobufMessage.whole(value, name: place) { try read(kind, &$0, place) }
    }

    private mutating func read(_ kind: Kind, _ message: inout ProtobufMessage, _ place: String) throws {
        let label = kind == .send ? "from_address" : "sender"
        if kind != .multiSend { try note(owner: message.bytes(1, label), label) }
        switch kind {
        case .send: try pay(&message, receiver: 2, place)
        case .multiSend:
            // The chain demands that the inputs have the sum of the outputs.
            for input in try message.list(1, "inputs") {
                try ProtobufMessage.whole(input, name: "\(place).inputs") { input in
                    try note(owner: input.bytes(1, "address"), "address")
                    _ = try input.list(2, "coins").map(family.money)
                }
            }
            for output in try message.list(2, "outputs") {
                try ProtobufMessage.whole(output, name: "\(place).outputs") { try pay(&$0, receiver: 1, place) }
            }
        case .delegate:
            try effects.stake(amount(&message, 3), with: Receiver(validator(&message, 2)), place: place, remark: "")
        case .redelegate:
            let source = try validator(&message, 2)
            try effects.stake(
                amount(&message, 4), with: Receiver(validator(&message, 3)), place: place,
                remark: ", moved from \(source)")
        case .undelegate:
            let (source, money) = (try validator(&message, 2), try amount(&message, 3))
            effects.unstake(money, from: source, "\(money) from \(source)")
        case .withdrawReward:
            let source = try validator(&message, 2)
            effects.unstake(nil, from: source, "the rewards from \(source)")
        case .grant, .grantAllowance:
            let grantee = try account(&message, 2, "grantee")
            _ = try message.message(3, "grant")
            effects.handOver(to: grantee, "lets \(grantee) \(kind == .grant ? "act for" : "pay fees from") the account")
        case .addAuthenticator:
            _ = try (message.bytes(2, "authenticator_type"), message.bytes(3, "data"))
            effects.handOver(to: nil, "adds another way to sign for the account")
        }
    }

    private func isOnThisChain(_ sender: [UInt8]) -> Bool {
        CosmosFamily.address(sender, prefix: family.following(owner: sender, on: chain).prefix) != nil
    }

    private mutating func note(owner text: [UInt8], _ label: String) throws {
        if owner == nil { family = family.following(owner: text, on: chain) }
        let named = try Self.address(text, prefix: family.prefix, label)
        guard owner == nil || owner == named else {
            throw RequestError(.foreignKey, "transaction", "contains messages from more than one account")
        }
        owner = named
    }

    /// The coins stand in the field after the receiver.
    private mutating func pay(_ message: inout ProtobufMessage, receiver field: UInt64, _ place: String) throws {
        let receiver = try account(&message, field, field == 2 ? "to_address" : "address")
        let coins = try message.list(field + 1, "amount")
        guard !coins.isEmpty else { throw RequestError.malformed("has no amount in \(place)") }
        for coin in coins { try effects.pay(family.money(coin), to: receiver, place: place) }
    }

    private func amount(_ message: inout ProtobufMessage, _ field: UInt64) throws -> Money {
        try family.money(message.message(field, "amount") ?? [])
    }

    private func account(_ message: inout ProtobufMessage, _ field: UInt64, _ label: String) throws -> Address {
        try Self.address(message.bytes(field, label), prefix: family.prefix, label)
    }

    private func validator(_ message: inout ProtobufMessage, _ field: UInt64) throws -> Address {
        try Self.address(message.bytes(field, "validator"), prefix: family.validatorPrefix, "validator")
    }

    private static func address(_ text: [UInt8], prefix: String, _ label: String) throws -> Address {
        guard let address = CosmosFamily.address(text, prefix: prefix) else {
            throw RequestError.malformed("must have an address that starts with \(prefix)1 in \(label)")
        }
        return address
    }
}

extension CosmosFamily {
    /// Reads a `Coin`. The chain would take an amount with a leading zero as octal or hexadecimal.
    func money(_ bytes: [UInt8]) throws -> Money {
        let (name, digits) = try ProtobufMessage.whole(bytes, name: "Coin") {
            (try $0.bytes(1, "denom"), try $0.bytes(2, "amount"))
        }
        guard let asset = asset(name) else { throw RequestError.malformed("has an invalid denom") }
        guard let amount = Amount(digits: digits[...]), amount.bitCount <= 256, "\(amount)".utf8.elementsEqual(digits)
        else {
            throw RequestError.malformed(
                "has an invalid amount: it must be a decimal integer below 2^256, without leading zeros")
        }
        return Money(amount, asset)
    }
}

extension [UInt8] {
    fileprivate func contains(text: String) -> Bool {
        let wanted = Array(text.utf8)
        return indices.contains { self[$0] == wanted[0] && self[$0...].starts(with: wanted) }
    }
}
