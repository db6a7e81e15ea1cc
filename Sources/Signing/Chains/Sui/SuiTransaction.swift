// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// A `TransactionData` with a program.
struct SuiTransaction: AccountTransaction {
    /// What is signed begins with its purpose, its version and its application.
    private static let purpose: [UInt8] = [0, 0, 0]

    let owner: Address?
    let fee: Fee
    private(set) var effects: Effects
    let order: [Detail]
    let payload: [UInt8]
    let fixedBytes: [UInt8]?

    var publicKey: [UInt8]? { nil }
    var chainID: ChainID? { nil }

    init(bytes: [UInt8]) throws {
        var reader = TransactionReader(bytes)
        try reader.requireFirstCase(of: "version")
        try reader.requireFirstCase(of: "transaction type")
        let (program, written) = try reader.recording(SuiProgram.init)
        let sender = try reader.moveAddress()
        let coins = try reader.vector { try $0.objectReference() }
        try Effects.requireFew(coins.count)
        let (payer, price, budget) = (
            try reader.moveAddress(), try reader.number(UInt64.self), try reader.number(UInt64.self)
        )
        effects = try program.effects(bytes: written, sender: sender, isSponsored: payer != sender)
        effects.details.append(Detail(ofFee: .gasPrice, "\(price)"))
        order = coins.map { Detail(.gasCoin, "\($0)") } + (try Self.expiry(&reader))
        try reader.requireEnd()
        owner = sender
        fee = Fee(Amount(budget), isExact: false, remark: payer == sender ? "" : ", paid by \(payer)")
        payload = bytes
        // A program that is unread may send the whole gas coin, whose value another version of it can raise.
        let isRead = effects.actions.allSatisfy { if case .pay = $0 { true } else { false } }
        fixedBytes = isRead ? written + sender.bytes + payer.bytes : nil
    }

    private static func expiry(_ reader: inout TransactionReader) throws -> [Detail] {
        switch try reader.varint() {
        case 0: return []
        case 1: return [Detail(.lastEpoch, "\(try reader.number(UInt64.self))")]
        case 2: return [Detail("Valid during", data: try reader.recording(skipBounds).1)]
        case 3:
            let (_, bytes) = try reader.recording { try (skipBounds(&$0), $0.option(skipProposers)) }
            return [Detail("Valid during", data: bytes)]
        case let number: throw RequestError.unknown("expiration type", number)
        }
    }

    /// Bounds of epochs and of time, the chain, and a nonce.
    private static func skipBounds(_ reader: inout TransactionReader) throws {
        _ = try (reader.list(4) { try $0.option { try $0.take(8) } }, reader.digest(), reader.take(4))
    }

    /// An epoch, and the places in its committee of the validators who may propose the transaction.
    private static func skipProposers(_ reader: inout TransactionReader) throws {
        let (_, places) = try (reader.take(8), reader.vector { try $0.number(UInt32.self) })
        guard !places.isEmpty, zip(places, places.dropFirst()).allSatisfy({ $0 < $1 }) else {
            throw RequestError.malformed("must have one or more proposers, in ascending order")
        }
    }

    func signature(by key: ExtendedKey) throws -> [UInt8] {
        [SuiFamily.scheme] + (try key.sign(ChainHash.blake2b(Self.purpose + payload))) + (try key.publicKey())
    }

    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        SignedTexts(
            signature: Base64.encode(signature),
            identifier: Base58.usual.encode(ChainHash.blake2b(Array("TransactionData::".utf8) + payload)))
    }
}

extension TransactionReader {
    /// The id of an object. Its version and its digest follow it.
    mutating func objectReference() throws -> Address {
        let object = try moveAddress()
        _ = try (take(8), digest())
        return object
    }

    fileprivate mutating func digest() throws -> [UInt8] {
        let bytes = try counted()
        guard bytes.count == 32 else { throw RequestError.malformed("contains a digest that isn't 32 bytes long") }
        return bytes
    }
}
