// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// An envelope without signatures.
struct StellarTransaction: AccountTransaction {
    private static let versionZero: UInt32 = 0
    private static let plain: UInt32 = 2
    private static let feeBump: UInt32 = 5
    /// The length of an empty list.
    private static let noSignatures: [UInt8] = [0, 0, 0, 0]

    let fee: Fee
    private(set) var effects = Effects()
    private(set) var order: [Detail] = []
    /// The envelope without its list of signatures.
    let payload: [UInt8]
    private(set) var fixedBytes: [UInt8]?
    private let source: Address
    /// The hash of the network's passphrase.
    private let networkID: [UInt8]

    var owner: Address? { source }
    var publicKey: [UInt8]? { nil }
    var chainID: ChainID? { nil }

    init(bytes: [UInt8], passphrase: String) throws {
        var reader = TransactionReader(bytes)
        let type = try reader.bigEndian(UInt32.self)
        guard type != Self.versionZero else {
            throw RequestError.malformed(
                "is an envelope of version 0",
                hint: "put the bytes 00 00 00 02 before it: that is the same transaction in version 1")
        }
        guard type == Self.plain || type == Self.feeBump else { throw RequestError.unknown("type of envelope", type) }
        let sender: [UInt8]
        (source, sender) = try reader.recording { try $0.sourceAccount() }
        let most = type == Self.plain ? Amount(bytes: try reader.take(4)) : try reader.stellarAmount()
        fee = Fee(most, isExact: false, remark: "")
        payload = bytes.dropLast(Self.noSignatures.count)
        let networkID = SHA256.digest(Array(passphrase.utf8))
        self.networkID = networkID
        if type == Self.plain {
            let content = try StellarContent(&reader, source: source, networkID: networkID)
            effects = content.effects
            order = content.order
            fixedBytes = content.afterOrder.map { sender + $0 }
        } else {
            let (_, inner) = try reader.recording { reader in
                try reader.part("the inner transaction") { try Self.skipInnerEnvelope(&$0, networkID: networkID) }
                _ = try reader.choice("extension", among: 0...0)
            }
            effects.unread("a fee bump", inner)
        }
        guard try reader.take(4) == Self.noSignatures else { throw RequestError.alreadySigned() }
        try reader.requireEnd()
    }

    /// The signature of a fee bump only pays the fee: its hash is not that of the inner transaction, which needs
    /// signatures of its own. So it hands over nothing, even if the inner transaction is this account's and does.
    private static func skipInnerEnvelope(_ reader: inout TransactionReader, networkID: [UInt8]) throws {
        _ = try reader.choice("type of envelope", among: plain...plain)
        let source = try reader.sourceAccount()
        _ = try (reader.take(4), StellarContent(&reader, source: source, networkID: networkID))
        // Each signature follows the last four bytes of its key.
        _ = try reader.array(atMost: 20) { try ($0.take(4), $0.opaque(atMost: 64)) }
    }

    private var hash: [UInt8] { SHA256.digest(networkID + payload) }

    func signature(by key: ExtendedKey) throws -> [UInt8] { try key.sign(hash) }

    /// A list of one signature, after the last four bytes of its key.
    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        let parts: [[UInt8]] = [payload, [0, 0, 0, 1], source.bytes.suffix(4), [0, 0, 0, 64], signature]
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Base64.encode(parts.flatMap(\.self)),
            identifier: Hex.encode(hash))
    }
}
