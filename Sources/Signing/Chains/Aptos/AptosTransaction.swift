// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// A `RawTransaction`, perhaps with another account that pays its fee.
struct AptosTransaction: AccountTransaction {
    /// The lengths of a script's arguments by their kinds: numbers without a sign, an address, and numbers with one.
    private static let argumentLengths: [UInt64: Int] = [
        0: 1, 1: 8, 2: 16, 3: 32, 6: 2, 7: 4, 8: 32, 10: 1, 11: 2, 12: 4, 13: 8, 14: 16, 15: 32,
    ]

    let owner: Address?
    let chainID: ChainID?
    private(set) var effects: Effects
    let order: [Detail]
    /// The address zero lets any account pay.
    var feePayer: Address?
    private let raw: [UInt8]
    private let fixedBytesOfRaw: [UInt8]
    private let mostFee: Amount

    var publicKey: [UInt8]? { nil }
    var payload: [UInt8] { raw + markedFeePayer }
    var fixedBytes: [UInt8]? { fixedBytesOfRaw + markedFeePayer }

    /// As a `SimpleTransaction` ends. Before the raw bytes, the mark could pass for the start of a sender.
    private var markedFeePayer: [UInt8] { feePayer.map { [1] + $0.bytes } ?? [] }

    /// A sponsored fee counts too: the fee payer can be an account of the same key.
    var fee: Fee {
        guard let feePayer else { return Fee(mostFee, isExact: false, remark: "") }
        let isOpen = feePayer == .move(system: 0)
        return Fee(mostFee, isExact: false, remark: isOpen ? ", paid by any sponsor" : ", paid by \(feePayer)")
    }

    /// Reads a `RawTransaction`, and leaves what follows it.
    init(raw reader: inout TransactionReader) throws {
        let bytes = reader.rest
        owner = try reader.moveAddress()
        let sequence = try reader.number(UInt64.self)
        let content: [UInt8]
        (effects, content) = try reader.recording(Self.effects)
        let (gas, price) = (try reader.number(UInt64.self), try reader.number(UInt64.self))
        order = [
            Detail(.sequence, "\(sequence)"), Detail(.expires, "\(try reader.number(UInt64.self)) s since 1970"),
        ]
        let network = try reader.byte()
        chainID = .number(Amount(UInt64(network)))
        effects.details.append(Detail(ofFee: .gas, "\(gas) at \(price) octas"))
        fixedBytesOfRaw = bytes.prefix(32) + content + [network]
        mostFee = Amount(gas).times(price)
        raw = Array(bytes.dropLast(reader.rest.count))
    }

    private static func effects(_ reader: inout TransactionReader) throws -> Effects {
        let ((effects, isOfMultisig), bytes) = try reader.recording(content)
        guard isOfMultisig else { return effects }
        // The money is another account's, and the call may be stored on the chain.
        var unread = Effects()
        unread.details = effects.details
        unread.unread("a multisig account transaction", bytes, handsOver: effects.handsOver)
        return unread
    }

    private static func content(_ reader: inout TransactionReader) throws -> (Effects, isOfMultisig: Bool) {
        switch try reader.varint() {
        case 0: return (try script(&reader), false)
        case 2: return (try AptosCall(&reader).effects(), false)
        case 3:
            _ = try reader.moveAddress()
            return (try reader.option(multisigCall) ?? Effects(), true)
        case 4: return try versioned(&reader)
        // Members could not even see the bytes that they approve, and a hand-over would pass as something else.
        case 5:
            throw RequestError(
                .notSupported, "transaction", "has an encrypted payload, which isn't supported",
                hint: "send it unencrypted")
        case let number: throw RequestError.unknown("payload type", number)
        }
    }

    private static func multisigCall(_ reader: inout TransactionReader) throws -> Effects {
        switch try reader.varint() {
        case 0: try AptosCall(&reader).effects()
        case 1: try script(&reader)
        case let number: throw RequestError.unknown("payload type", number)
        }
    }

    /// The form that may have a nonce in place of the sequence.
    private static func versioned(_ reader: inout TransactionReader) throws -> (Effects, isOfMultisig: Bool) {
        try reader.requireFirstCase(of: "payload version")
        var effects = Effects()
        switch try reader.varint() {
        case 0: effects = try script(&reader)
        case 1: effects = try AptosCall(&reader).effects()
        case 2: effects.unread("an empty payload", [])
        case let number: throw RequestError.unknown("executable type", number)
        }
        let version = try reader.varint()
        guard version <= 1 else { throw RequestError.unknown("configuration version", version) }
        let multisig = try reader.option { try $0.moveAddress() }
        if let nonce = try reader.option({ try $0.number(UInt64.self) }) {
            effects.details.append(Detail(.nonce, "\(nonce)"))
        }
        if version == 1, let request = try reader.option({ try $0.recording(skipHigherLimits).1 }) {
            effects.unread("a request for higher gas limits", request)
        }
        return (effects, multisig != nil)
    }

    /// The stake that backs the request, in the sender's own pool or in a named one, and two factors.
    private static func skipHigherLimits(_ reader: inout TransactionReader) throws {
        let backing = try reader.varint()
        guard backing <= 2 else { throw RequestError.unknown("type of request for higher limits", backing) }
        if backing != 0 { _ = try reader.moveAddress() }
        try reader.requireFirstCase(of: "limits version")
        _ = try reader.take(16)
    }

    private static func script(_ reader: inout TransactionReader) throws -> Effects {
        let (_, bytes) = try reader.recording { reader in
            _ = try (reader.counted(), reader.vector { try MoveType(&$0, of: .aptos) }, reader.vector(skipArgument))
        }
        var effects = Effects()
        effects.unread("a script", bytes)
        return effects
    }

    private static func skipArgument(_ reader: inout TransactionReader) throws {
        switch try reader.varint() {
        case 4, 9: _ = try reader.counted()
        case 5: if case let truth = try reader.byte(), truth > 1 { throw RequestError.unknown("boolean value", truth) }
        case let kind:
            guard let length = argumentLengths[kind] else { throw RequestError.unknown("argument type", kind) }
            _ = try reader.take(length)
        }
    }

    static func prefix(_ type: String) -> [UInt8] { ChainHash.sha3(Array("APTOS::\(type)".utf8)) }

    func signature(by key: ExtendedKey) throws -> [UInt8] {
        guard let feePayer else { return try key.sign(Self.prefix("RawTransaction") + raw) }
        // The case with a fee payer, and an empty list of secondary signers.
        let withData: [UInt8] = [1] + raw + [0] + feePayer.bytes
        return try key.sign(Self.prefix("RawTransactionWithData") + withData)
    }

    /// The zeros stand for Ed25519, and for a user's transaction.
    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        // The signed transaction and its id would need the fee payer's signature.
        guard feePayer == nil else { return SignedTexts(signature: Hex.encode(signature)) }
        let signed = raw + [0] + publicKey.counted + signature.counted
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Hex.encode(signed),
            identifier: "0x" + Hex.encode(ChainHash.sha3(Self.prefix("Transaction") + [0] + signed)))
    }

    func publicKey(in answer: SignedTexts) -> [UInt8] {
        Array((answer.transaction.flatMap(Hex.decode) ?? []).dropFirst(raw.count + 2).prefix(32))
    }
}
