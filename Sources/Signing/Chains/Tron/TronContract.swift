// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// The one operation of a transaction, which Tron calls its contract.
struct TronContract {
    /// The types that are read, by their numbers. The names are those of their messages, without `Contract`.
    enum Kind: UInt64, CaseIterable {
        case transfer = 1
        case withdrawBalance = 13
        case triggerSmart = 31
        case accountPermissionUpdate = 46
        case freezeBalanceV2 = 54
        case unfreezeBalanceV2, withdrawExpireUnfreeze, delegateResource, unDelegateResource

        var name: String {
            switch self {
            case .transfer: "Transfer"
            case .withdrawBalance: "WithdrawBalance"
            case .triggerSmart: "TriggerSmart"
            case .accountPermissionUpdate: "AccountPermissionUpdate"
            case .freezeBalanceV2: "FreezeBalanceV2"
            case .unfreezeBalanceV2: "UnfreezeBalanceV2"
            case .withdrawExpireUnfreeze: "WithdrawExpireUnfreeze"
            case .delegateResource: "DelegateResource"
            case .unDelegateResource: "UnDelegateResource"
            }
        }
    }

    /// What a type burns beyond bandwidth and energy, in sun, whether it is read or not.
    private static let prices: [UInt64: UInt64] = [
        0: 1_100_000, // AccountCreate
        1: 1_100_000, // Transfer, which can create its receiver's account
        2: 1_100_000, // TransferAsset, which can too
        5: 9_999_000_000, // WitnessCreate
        6: 1_024_000_000, // AssetIssue
        41: 1_024_000_000, // ExchangeCreate
        46: 100_000_000, // AccountPermissionUpdate
    ]

    /// TransferAsset, AccountUpdate and SetAccountId. All others begin with their owner.
    private static let typesWithOwnerSecond: Set<UInt64> = [2, 10, 19]

    let owner: Address
    let permission: UInt64
    /// In sun, beyond bandwidth and energy.
    let price: UInt64
    let hasKnownType: Bool
    private(set) var effects = Effects()

    init(_ bytes: [UInt8]) throws {
        let (type, parameter, permission) = try ProtobufMessage.whole(bytes, name: "contract") {
            (try $0.natural(1, "type"), try $0.message(2, "parameter"), try $0.natural(5, "Permission_id"))
        }
        let (url, value) = try ProtobufMessage.any(parameter ?? [], name: "parameter")
        let kind = Kind(rawValue: type)
        if let kind, !url.elementsEqual("type.googleapis.com/protocol.\(kind.name)Contract".utf8) {
            throw RequestError.malformed("has a type_url that doesn't match its type, \(kind.name)Contract")
        }
        var message = try ProtobufMessage(value, name: kind.map { "\($0.name)Contract" } ?? "its contract")
        owner = try message.address(Self.typesWithOwnerSecond.contains(type) ? 2 : 1, "owner_address")
        self.permission = permission
        price = Self.prices[type, default: 0]
        hasKnownType = kind != nil
        if let kind {
            try read(kind, &message, value)
            try message.requireNoOther()
        } else {
            try message.requireCanonical()
            effects.details.append(Detail("Contract", text: url))
            effects.unread("a contract of type \(type)", value)
        }
    }

    private mutating func read(_ kind: Kind, _ message: inout ProtobufMessage, _ bytes: [UInt8]) throws {
        switch kind {
        case .transfer:
            try effects.pay(message.coins(3, "amount"), to: message.address(2, "to_address"), place: nil)
        case .triggerSmart: try call(&message, bytes)
        case .accountPermissionUpdate:
            let single = try [message.message(2, "owner"), message.message(3, "witness")].compactMap(\.self)
            try (single + message.list(4, "actives")).forEach(Self.requirePermission)
            effects.details.append(Detail("Permissions", data: bytes))
            effects.handOver(to: nil, "replaces the account's keys and permissions")
        case .freezeBalanceV2:
            let remark: Wording = ", for \(try message.resource(3))"
            effects.stake(
                try message.coins(2, "frozen_balance"), with: Receiver(owner, isOwn: true), place: nil, remark: remark)
        case .delegateResource:
            let (isLocked, blocks) = (try message.flag(5, "lock"), try message.natural(6, "lock_period"))
            let lock: Wording = blocks == 0 ? ", locked for 3 days" : ", locked for \(blocks) blocks"
            let remark: Wording = ", which only borrows the resulting \(try message.resource(2))\(isLocked ? lock : "")"
            effects.stake(
                try message.coins(3, "balance"), with: Receiver(try message.address(4, "receiver_address")), place: nil,
                remark: remark)
        case .unfreezeBalanceV2:
            let money = try message.coins(2, "unfreeze_balance")
            effects.unstake(money, from: nil, "\(money) staked for \(try message.resource(3))")
        case .unDelegateResource:
            let (money, borrower) = (try message.coins(3, "balance"), try message.address(4, "receiver_address"))
            effects.unstake(
                money, from: borrower, "the \(try message.resource(2)) from \(money), delegated to \(borrower)")
        case .withdrawExpireUnfreeze: effects.unstake(nil, from: nil, "all coins whose waiting period has ended")
        case .withdrawBalance: effects.unstake(nil, from: nil, "the voting rewards")
        }
    }

    private static func requirePermission(_ bytes: [UInt8]) throws {
        try ProtobufMessage.whole(bytes, name: "Permission") { fields in
            // That of the owner, that of a witness, or an active one.
            let type = try fields.number(1, "type")
            guard type <= 2 else { throw RequestError.unknown("permission type", type) }
            _ = try (fields.number(2, "id"), fields.bytes(3, "permission_name"), fields.number(4, "threshold"))
            _ = try (fields.number(5, "parent_id"), fields.bytes(6, "operations"))
            for key in try fields.list(7, "keys") {
                _ = try ProtobufMessage.whole(key, name: "Key") {
                    try ($0.address(1, "address"), $0.number(2, "weight"))
                }
            }
        }
    }

    private mutating func call(_ message: inout ProtobufMessage, _ bytes: [UInt8]) throws {
        effects.actions += try .ofCall(
            to: message.address(2, "contract_address"), value: Amount(message.natural(3, "call_value")),
            data: message.bytes(4, "data"), in: TronFamily())
        if try (message.number(5, "call_token_value"), message.number(6, "token_id")) != (0, 0) {
            effects.unread("a call that sends a TRC-10 token", bytes)
        }
    }
}

extension ProtobufMessage {
    fileprivate mutating func address(_ field: UInt64, _ label: String) throws -> Address {
        guard let address = Address(tron: try bytes(field, label)) else {
            throw RequestError.malformed("must have a valid address in \(label): 0x41 followed by 20 bytes")
        }
        return address
    }

    fileprivate mutating func coins(_ field: UInt64, _ label: String) throws -> Money {
        Money(coins: try natural(field, label))
    }

    fileprivate mutating func resource(_ field: UInt64) throws -> String {
        switch try number(field, "resource") {
        case 0: "bandwidth"
        case 1: "energy"
        case 2: "votes"
        case let number: throw RequestError.unknown("resource", number)
        }
    }
}
