// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// What follows the source and the fee of a transaction: its sequence, conditions, memo, operations and extension.
struct StellarContent {
    private(set) var effects = Effects()
    let order: [Detail]
    /// The bytes that follow the sequence and the bounds of time. nil with further preconditions: under those, a
    /// sequence can be far ahead, and leave the account without any.
    let afterOrder: ArraySlice<UInt8>?
    /// The accounts for which its operations act, without sponsors.
    private(set) var actors: Set<Address> = []
    private let owner: Address
    /// The account whose sponsorship began last, and has not ended.
    private var sponsored: Address?
    /// Whether another account has begun to sponsor the owner.
    private var isSponsored = false

    /// - Parameter owner: the account of the key. Operations for any other are unread.
    init(_ reader: inout TransactionReader, source: Address, owner: Address, networkID: [UInt8]) throws {
        self.owner = owner
        let sequence = try reader.bigEndian(UInt64.self)
        let hasFurtherConditions = reader.rest.starts(with: [0, 0, 0, 2])
        let conditions = try Self.conditions(&reader)
        order = [Detail(.sequence, "\(sequence)")] + conditions.details
        afterOrder = hasFurtherConditions ? nil : reader.rest
        if let lowest = conditions.lowestSequence { addJump(from: lowest, to: sequence) }
        let memo = try reader.part("the memo", Self.memo)
        let count = try reader.bigEndian(UInt32.self)
        guard (1...100).contains(count) else {
            throw RequestError.malformed("must have 1 to 100 operations")
        }
        for index in 0..<count {
            let place = "operations[\(index)]"
            let (actor, type) = try reader.part(place) {
                (try $0.optional { try $0.sourceAccount() } ?? source, try $0.bigEndian(UInt32.self))
            }
            let isForOther = actor != owner
            if isForOther { effects.details.append(Detail("Other source", "\(actor), in \(place)")) }
            if count == 1, StellarOperation.typesOfContracts.contains(type) {
                actors.insert(actor)
                try addContract(&reader, type: type, payer: isForOther ? nil : owner, networkID: networkID)
                effects.actions += memo
                return
            }
            let (operation, bytes) = try reader.part(place) {
                try $0.recording { try StellarOperation(type: type, &$0) }
            }
            recordActor(of: operation, source: actor)
            if isForOther {
                add(operation, of: actor, place: place, bytes: bytes)
            } else {
                try add(operation, type: type, place: place, bytes: bytes)
            }
        }
        effects.actions += memo
        _ = try reader.choice("extension", among: 0...0)
    }

    /// A sponsor usually creates the account too, and that operation then counts as the new account's.
    private mutating func recordActor(of operation: StellarOperation, source: Address) {
        switch operation {
        case .beginSponsoring(let account): sponsored = account
        case .create(let account, _) where account == sponsored: actors.insert(account)
        case .endSponsoring:
            sponsored = nil
            actors.insert(source)
        default: actors.insert(source)
        }
    }

    /// Reads the only operation, and the resources after it.
    ///
    /// - Parameter payer: nil if the operation is for another account.
    private mutating func addContract(
        _ reader: inout TransactionReader, type: UInt32, payer: Address?, networkID: [UInt8]
    ) throws {
        let place = "operations[0]"
        let (_, operation) = try reader.part(place) { try $0.recording { try $0.skipContractOperation(type: type) } }
        let (footprint, resources) = try reader.part("the resources") {
            try $0.recording { try $0.contractFootprint() }
        }
        guard type == StellarOperation.typeOfCall,
            let transfer = StellarAssetTransfer(operation, footprint: footprint, networkID: networkID),
            transfer.sender == payer
        else { return effects.unread("a smart contract operation", operation + resources) }
        try effects.pay(transfer.money, to: transfer.receiver, place: place, remark: ", a contract")
    }

    /// With `minSeqNum`, any higher sequence is valid and becomes the account's, as by BumpSequence. None follows
    /// 2^63 - 1, and such an account cannot be merged either.
    private mutating func addJump(from lowest: UInt64, to sequence: UInt64) {
        let isNext = sequence > lowest && sequence - lowest == 1
        guard !isNext else { return }
        effects.unread(
            Detail("minSeqNum", "\(lowest)"),
            why: """
                minSeqNum makes the account's sequence number jump to \(sequence); a very high number locks the \
                account permanently
                """)
    }

    /// The key may be a signer of the other account too. So only what moves nothing is read: sponsoring the owner, and
    /// creating its account with no balance.
    private mutating func add(_ operation: StellarOperation, of other: Address, place: String, bytes: [UInt8]) {
        switch operation {
        case .beginSponsoring(owner):
            isSponsored = true
            effects.details.append(Detail("Sponsor", "\(other) covers the reserves for the entries that \(owner) adds"))
        case .create(owner, let balance) where isSponsored && balance.amount == .zero:
            effects.details.append(Detail("New account", "\(other) creates \(owner), with no balance"))
        default: effects.unread("\(place), for another account,", bytes, handsOver: operation.handsOver)
        }
    }

    private mutating func add(_ operation: StellarOperation, type: UInt32, place: String, bytes: [UInt8]) throws {
        switch operation {
        case .pay(let money, let receiver): try effects.pay(money, to: receiver, place: place)
        case .create(let receiver, let money):
            try effects.pay(money, to: receiver, place: place, remark: ", a new account")
        case .trade(let most, let receiver, let least):
            effects.trades = true
            try effects.pay(most, to: receiver, place: place, remark: ", at most, for at least \(least)")
        case .trust(let limit): effects.actions.append(.trust(limit, warning: nil))
        case .handOver(let target, let words, let hasOtherSettings):
            effects.details.append(Detail(place, data: bytes))
            effects.handOver(to: target, words)
            if hasOtherSettings { effects.unreadSettings(in: place) }
        case .endSponsoring where isSponsored: isSponsored = false
        case .beginSponsoring, .endSponsoring, .unread: effects.unread("\(place), of type \(type),", bytes)
        }
    }

    private static func conditions(
        _ reader: inout TransactionReader
    ) throws -> (details: [Detail], lowestSequence: UInt64?) {
        func times(_ reader: inout TransactionReader) throws -> Detail {
            let (start, end) = (try reader.bigEndian(UInt64.self), try reader.bigEndian(UInt64.self))
            return Detail(
                "Valid",
                end == 0 ? "from \(start) s since 1970, with no expiry" : "from \(start) to \(end) s since 1970")
        }
        let kind = try reader.choice("precondition type", among: 0...2)
        guard kind == 2 else { return (kind == 0 ? [] : [try times(&reader)], nil) }
        let valid = try reader.optional(times)
        // Bounds of ledgers, the lowest sequence, its age in seconds and in ledgers, and further signers.
        let (lowest, others) = try reader.recording { reader -> UInt64? in
            _ = try reader.optional { try $0.take(8) }
            let lowest = try reader.optional { try $0.bigEndian(UInt64.self) }
            _ = try (reader.take(12), reader.array(atMost: 2) { try $0.signerKey() })
            return lowest
        }
        return ([valid, Detail("Conditions", data: others)].compactMap(\.self), lowest)
    }

    /// A hash stands in hexadecimal digits, which are more than a text can have.
    private static func memo(_ reader: inout TransactionReader) throws -> [Action] {
        switch try reader.choice("memo type", among: 0...4) {
        case 0: []
        case 1: [try reader.opaque(atMost: 28)].filter { !$0.isEmpty }.map { .memo(Memo($0, in: .note)) }
        case 2: [.memo(Memo(Array("\(try reader.bigEndian(UInt64.self))".utf8), in: .tag))]
        default: [.memo(Memo(Array(Hex.encode(try reader.take(32)).utf8), in: .note))]
        }
    }
}
