// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// A transaction with a single signature.
struct XRPTransaction: AccountTransaction {
    private static let signingKey = XRPField.Key(7, 3)
    private static let signatureKey = XRPField.Key(7, 4)
    private static let signersKey = XRPField.Key(15, 3)
    /// The signatures of a counterparty, a sponsor and the accounts of a Batch, which the owner's does not cover.
    private static let uncovered = [(7, 6), (7, 18), (14, 37), (14, 38), (15, 31)].map { XRPField.Key($0, $1) }

    let owner: Address?
    let publicKey: [UInt8]?
    /// The `NetworkID`. Networks with an id up to 1024, such as the main one, reject that field.
    let chainID: ChainID?
    let fee: Fee
    let effects: Effects
    let order: [Detail]
    let fixedBytes: [UInt8]?
    /// Without `SigningPubKey`, which clients leave empty, and the signer fills in.
    private let fields: [XRPField]

    /// Nothing in the bytes tells a regular key from the master key.
    var takesOtherKeys: Bool { true }
    var payload: [UInt8] { fields.flatMap(\.encoded) }

    init(bytes: [UInt8]) throws {
        guard !bytes.starts(with: "STX\0".utf8) else {
            throw RequestError.malformed(
                "starts with the signing prefix", hint: "use encode, not encode_for_signing")
        }
        let all = try XRPField.all(in: bytes)
        guard !all.contains(where: { $0.key == Self.signatureKey || $0.key == Self.signersKey }) else {
            throw RequestError.alreadySigned()
        }
        fields = all.filter { $0.key != Self.signingKey }
        publicKey = all.first { $0.key == Self.signingKey && !$0.value.isEmpty }?.value
        var object = XRPObject(fields)
        let account = try object.account(1, "Account")
        guard let price = try XRPAmount(object.required(6, 8, "Fee"))?.money, price.asset == .coin else {
            throw RequestError.malformed("has a Fee that is not in XRP")
        }
        owner = account
        fee = Fee(price.amount, isExact: true, remark: "")
        order =
            [Detail(.sequence, "\(Amount(bytes: try object.required(2, 4, "Sequence").value))")]
            + object.details(ofNumbers: [41: "Ticket", 27: "Last ledger"])
            + [object.take(5, 9)].compactMap { $0.map { Detail("Follows", data: $0.value) } }
        let fixed = object.rest.flatMap(\.encoded)
        chainID = object.number(1).map { .number(Amount($0)) }
        effects = try XRPEffects(object, of: account, bytes: fixed).effects
        fixedBytes = account.bytes + fixed
    }

    private func fields(adding more: [XRPField]) -> [XRPField] { (fields + more).sorted { $0.key < $1.key } }

    /// The first half of SHA-512, over a prefix that tells the purpose, and the bytes.
    private static func hash(_ prefix: String, _ bytes: [UInt8]) -> [UInt8] {
        Array(SHA512.digest(Array(prefix.utf8) + bytes).prefix(32))
    }

    func signature(by key: ExtendedKey) throws -> [UInt8] {
        let all = fields(adding: [XRPField(blob: Self.signingKey, try key.publicKey())])
        let bytes = all.filter { !Self.uncovered.contains($0.key) }.flatMap(\.encoded)
        return try key.signAsDER(Self.hash("STX\0", bytes))
    }

    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        let signed = fields(adding: [
            XRPField(blob: Self.signingKey, publicKey), XRPField(blob: Self.signatureKey, signature),
        ]).flatMap(\.encoded)
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Hex.encode(signed).uppercased(),
            identifier: Hex.encode(Self.hash("TXN\0", signed)).uppercased())
    }

    func publicKey(in answer: SignedTexts) -> [UInt8] {
        let fields = try? XRPField.all(in: answer.transaction.flatMap(Hex.decode) ?? [])
        return fields?.first { $0.key == Self.signingKey && $0.value.count == 33 }?.value ?? []
    }
}

/// The fields of an object that no one has asked for yet.
struct XRPObject {
    private(set) var rest: [XRPField]

    init(_ fields: [XRPField]) {
        rest = fields
    }

    mutating func take(_ type: UInt8, _ number: UInt8) -> XRPField? {
        rest.firstIndex { $0.key == XRPField.Key(type, number) }.map { rest.remove(at: $0) }
    }

    mutating func required(_ type: UInt8, _ number: UInt8, _ name: String) throws -> XRPField {
        guard let field = take(type, number) else { throw RequestError.malformed("is missing the field \(name)") }
        return field
    }

    /// A field of 32 bits.
    mutating func number(_ number: UInt8) -> UInt64? { take(2, number).map { Amount(bytes: $0.value).low } }

    mutating func account(_ number: UInt8, _ name: String) throws -> Address {
        let bytes = try required(8, number, name).value
        guard bytes.count == 20 else { throw RequestError.malformed("must have a 20-byte value in \(name)") }
        return .xrp(bytes)
    }

    /// A line for each of these fields of 32 bits that is present.
    mutating func details(ofNumbers labels: KeyValuePairs<UInt8, String>) -> [Detail] {
        labels.compactMap { field, label in number(field).map { Detail(label, "\($0)") } }
    }

    func requireNoOther(in name: String) throws {
        guard let field = rest.first else { return }
        throw RequestError.malformed("has an unknown field in \(name): \(field.key)")
    }
}
