// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// An envelope, as the key of one account signs it. Others may have signed it before.
struct StellarTransaction: AccountTransaction {
    private static let versionZero: UInt32 = 0
    private static let plain: UInt32 = 2
    private static let feeBump: UInt32 = 5
    private static let mostSignatures = 20
    /// Each signature follows the last bytes of its key.
    private static let hintBytes = 4

    let fee: Fee
    private(set) var effects = Effects()
    private(set) var order: [Detail] = []
    /// The envelope without its list of signatures.
    let payload: [UInt8]
    private(set) var fixedBytes: [UInt8]?
    /// The account that gives the sequence and pays the fee.
    let source: Address
    /// The one account for which all operations act; nil if there are several.
    private(set) var soleActor: Address?
    private let signer: Address
    /// Those of other signers, as they are written. Approvals do not cover them, and they change no effect.
    private let signatures: [[UInt8]]
    /// The hash of the network's passphrase.
    private let networkID: [UInt8]

    var owner: Address? { signer }
    var publicKey: [UInt8]? { nil }
    var chainID: ChainID? { nil }

    /// - Parameter signer: the account of the key; nil for the source.
    init(bytes: [UInt8], passphrase: String, signer: Address?) throws {
        var reader = TransactionReader(bytes)
        let type = try reader.bigEndian(UInt32.self)
        guard type != Self.versionZero else {
            throw RequestError.malformed(
                "is a version 0 envelope, which isn't supported",
                hint: "prepend the bytes 00 00 00 02 to get the same transaction in version 1")
        }
        guard type == Self.plain || type == Self.feeBump else { throw RequestError.unknown("envelope type", type) }
        let (source, sender) = try reader.recording { try $0.sourceAccount() }
        let owner = signer ?? source
        self.source = source
        self.signer = owner
        let most = type == Self.plain ? Amount(bytes: try reader.take(4)) : try reader.stellarAmount()
        fee = Fee(most, isExact: false, remark: "")
        let networkID = SHA256.digest(Array(passphrase.utf8))
        self.networkID = networkID
        if type == Self.plain {
            let content = try StellarContent(&reader, source: source, owner: owner, networkID: networkID)
            effects = content.effects
            order = content.order
            fixedBytes = content.afterOrder.map { sender + $0 }
            if content.actors.count == 1 { soleActor = content.actors.first }
        } else {
            let (_, inner) = try reader.recording { reader in
                try reader.part("the inner transaction") { try Self.skipInnerEnvelope(&$0, networkID: networkID) }
                _ = try reader.choice("extension", among: 0...0)
            }
            effects.unread("a fee bump", inner)
        }
        payload = bytes.dropLast(reader.rest.count)
        signatures = try Self.signatures(&reader, atMost: Self.mostSignatures - 1)
        try reader.requireEnd()
        if owner != source {
            effects.details.append(
                Detail("Channel", "\(source) provides the sequence number and pays the fee for \(owner)"))
        }
    }

    private static func signatures(_ reader: inout TransactionReader, atMost limit: Int) throws -> [[UInt8]] {
        try reader.array(atMost: limit) { reader in
            try reader.recording { try ($0.take(hintBytes), $0.opaque(atMost: 64)) }.1
        }
    }

    func isSigned(by account: Address) -> Bool {
        signatures.contains { $0.starts(with: account.bytes.suffix(Self.hintBytes)) }
    }

    /// The signature of a fee bump only pays the fee: its hash is not that of the inner transaction, which needs
    /// signatures of its own. So it hands over nothing, even if the inner transaction is this account's and does.
    private static func skipInnerEnvelope(_ reader: inout TransactionReader, networkID: [UInt8]) throws {
        _ = try reader.choice("envelope type", among: plain...plain)
        let source = try reader.sourceAccount()
        _ = try (reader.take(4), StellarContent(&reader, source: source, owner: source, networkID: networkID))
        _ = try signatures(&reader, atMost: mostSignatures)
    }

    private var hash: [UInt8] { SHA256.digest(networkID + payload) }

    func signature(by key: ExtendedKey) throws -> [UInt8] { try key.sign(hash) }

    /// The signature comes after those of the other signers.
    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        let own: [[UInt8]] = [signer.bytes.suffix(Self.hintBytes), [0, 0, 0, 64], signature]
        let count: [UInt8] = [0, 0, 0, UInt8(signatures.count + 1)]
        let parts: [[UInt8]] = [payload, count] + signatures + own
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Base64.encode(parts.flatMap(\.self)),
            identifier: Hex.encode(hash))
    }
}
