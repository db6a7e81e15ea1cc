// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// What a transaction does, by its type.
struct XRPEffects {
    private enum Kind: UInt64 {
        case payment = 0
        case trustSet = 20
    }

    /// The flags that change nothing of what is counted.
    enum Harmless {
        static let always: UInt64 = 0x8000_0000
        /// No direct path, partial payment, and a limit of quality.
        static let ofPayment: UInt64 = 0x7_0000
        /// No rippling.
        static let ofTrustLine: UInt64 = 0x2_0000
    }

    private(set) var effects = Effects()
    private let owner: Address
    private let bytes: [UInt8]

    /// - Parameter fields: without those that only place the transaction.
    init(_ fields: XRPObject, of owner: Address, bytes: [UInt8]) throws {
        self.owner = owner
        self.bytes = bytes
        var object = fields
        let type = Amount(bytes: try object.required(1, 2, "TransactionType").value).low
        let flags = (object.number(2) ?? 0) & ~Harmless.always
        let attachments = try attachments(object.take(15, 9)?.inner ?? [])
        var tag: UInt64?
        effects.details += object.details(ofNumbers: [3: "Source tag"])
        if flags != 0 { effects.details.append(Detail("Flags", "0x\(String(flags, radix: 16))")) }
        switch Kind(rawValue: type) {
        case .payment:
            tag = object.number(14)
            try pay(&object, flags: flags)
        case .trustSet: try trust(&object, flags: flags)
        case nil:
            tag = object.number(14)
            if let handOver = try XRPHandOver(fields) {
                effects.details.append(Detail("Transaction", data: bytes))
                effects.handOver(to: handOver.target, handOver.words)
                if handOver.hasOtherSettings { effects.unreadSettings(in: "the AccountSet") }
            } else {
                let batch = object.take(15, 30)?.inner ?? []
                let handOvers = try batch.compactMap { try XRPHandOver(XRPObject($0.inner)) }
                effects.unread("a transaction of type \(type)", bytes, handsOver: !handOvers.isEmpty)
            }
        }
        effects.actions += attachments.map { .memo(Memo($0, in: .attachment)) }
        if let tag { effects.memo(Array("\(tag)".utf8), in: .tag) }
    }

    /// The data of each memo.
    private mutating func attachments(_ memos: [XRPField]) throws -> [[UInt8]] {
        try memos.map { memo in
            guard memo.key == XRPField.Key(14, 10) else {
                throw RequestError.malformed("has an unknown field in Memos")
            }
            var object = XRPObject(memo.inner)
            if let type = object.take(7, 12) { effects.details.append(Detail("Memo type", text: type.value)) }
            if let format = object.take(7, 14) { effects.details.append(Detail("Memo format", text: format.value)) }
            let data = object.take(7, 13)?.value ?? []
            try object.requireNoOther(in: "a Memo")
            return data
        }
    }

    /// It counts the most that can leave, whatever arrives.
    private mutating func pay(_ object: inout XRPObject, flags: UInt64) throws {
        let receiver = try object.account(3, "Destination")
        let (stated, sendMax, deliverMin) = (try object.required(6, 1, "Amount"), object.take(6, 9), object.take(6, 10))
        let paths = object.take(18, 1)
        let others =
            [
                "Paths": paths, "Invoice": object.take(5, 17), "Domain": object.take(5, 34),
                "Credentials": object.take(19, 5),
            ] as KeyValuePairs
        effects.details += others.compactMap { label, field in field.map { Detail(label, data: $0.value) } }
        try object.requireNoOther(in: "a Payment")
        guard let amount = try XRPAmount(stated), let most = try XRPAmount(sendMax ?? stated),
            flags & ~Harmless.ofPayment == 0
        else { return effects.unread("a payment with a multi-purpose token or an unknown flag", bytes) }
        if let least = try deliverMin.flatMap({ try XRPAmount($0) }) {
            effects.details.append(Detail("At least", "\(least.money)"))
        }
        // In both cases the ledger may take this currency of any issuer.
        let isOfAnyIssuer = sendMax == nil ? paths != nil && most.issuer != nil : most.issuer == owner
        let asset = isOfAnyIssuer ? .token(contract: nil, decimals: Family.xrpTokenDecimals) : most.money.asset
        effects.trades = paths != nil || asset != amount.money.asset
        let arrives: Wording = sendMax == nil && !effects.trades ? "" : ", at most, for \(amount.money)"
        let isPartial = flags & 0x2_0000 != 0
        try effects.pay(
            Money(most.money.amount, asset), to: receiver, place: nil,
            remark: "\(arrives)\(isPartial ? "; PARTIAL, so less may arrive" : "")")
    }

    private mutating func trust(_ object: inout XRPObject, flags: UInt64) throws {
        let limit = try XRPAmount(object.required(6, 3, "LimitAmount"))
        // A quality sets a price at which others can swap the account's tokens.
        let qualities = [object.number(20), object.number(21)]
        try object.requireNoOther(in: "a TrustSet")
        guard let limit, limit.issuer != nil, qualities == [nil, nil], flags & ~Harmless.ofTrustLine == 0 else {
            return effects.unread("a trust line with a quality, rippling, a freeze or an authorization", bytes)
        }
        // Only the ledger knows whether the account's other lines forbid rippling.
        let risk =
            "the issuer may be able to swap this token for others with the same currency code that the account holds"
        effects.actions.append(.trust(limit.money, warning: limit.money.amount == .zero ? nil : risk))
    }
}
