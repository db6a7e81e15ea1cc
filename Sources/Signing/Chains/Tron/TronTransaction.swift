// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// The `raw_data` of a transaction.
struct TronTransaction: AccountTransaction {
    /// The network's prices in sun, as its committee has set them. `fee_limit` covers only energy.
    private enum Price {
        static let byte: UInt64 = 1000
        static let note: UInt64 = 1_000_000
        static let severalSignatures: UInt64 = 1_000_000
    }

    /// What the network counts beside `raw_data`: a signature as a field, with the three bytes that a sender can add to
    /// it, and room for the result.
    private static let otherBytes = 67 + 3 + 64

    /// The fields of a transaction in JSON. The last four, from nodes and tronpy, tell nothing that is signed.
    private static let fields = [
        "raw_data", "raw_data_hex", "txID", "signature", "visible", "permission", "ret", "contract_address",
    ]

    let owner: Address?
    /// Under an active permission. The numbers 0 and 1 are those of the owner and of a witness.
    let takesOtherKeys: Bool
    let fee: Fee
    let effects: Effects
    let order: [Detail]
    let payload: [UInt8]
    let fixedBytes: [UInt8]?
    private let hasKnownType: Bool

    var publicKey: [UInt8]? { nil }
    var chainID: ChainID? { nil }

    /// Reads hexadecimal digits or JSON, also inside the response of a node.
    init(_ written: JSONNode) throws {
        let node = try written.unwrapped()
        guard node.kind == .object else {
            try self.init(bytes: Self.rawData(in: node.hexTransaction()))
            return
        }
        let outer = try node.object(["transaction"]) { _ in }
        let object = try (outer["transaction"] ?? node).object(Self.fields)
        guard try object["signature"]?.elements(atMost: 16).isEmpty != false else { throw RequestError.alreadySigned() }
        if let digits = object["raw_data_hex"] {
            try self.init(bytes: digits.hexTransaction())
        } else {
            let raw = try object.required(
                "raw_data", hint: "send the output of tronpy's to_json(), or the transaction that TronWeb built")
            try self.init(bytes: TronJSON.bytes(ofRawData: raw))
        }
        try requireAgreement(with: object)
    }

    /// Refuses JSON whose parts describe different transactions.
    private func requireAgreement(with object: JSONBody) throws {
        if let raw = object["raw_data"], object["raw_data_hex"] != nil, try !isDescribed(by: raw) {
            throw raw.refusal(
                .badTransaction, "doesn't match raw_data_hex",
                hint: "after changing a transaction, call TronWeb's transactionBuilder.newTxID")
        }
        if let stated = object["txID"], try stated.hex() != SHA256.digest(payload) {
            throw stated.refusal(
                .badTransaction, "doesn't match the hash of raw_data",
                hint: "omit txID; tronpy's build(offline=True) calculates it without the memo and Permission_id")
        }
    }

    /// JSON of an unread type cannot be encoded, so it only has to come with bytes that are unread too.
    private func isDescribed(by raw: JSONNode) throws -> Bool {
        guard try TronJSON.hasKnownType(raw) else { return !hasKnownType }
        return try TronJSON.bytes(ofRawData: raw) == payload
    }

    /// The `raw_data` of a whole `Transaction`; any other bytes as they are. A whole one has no contract of its own,
    /// and more in its first field than the two bytes of `ref_block_bytes`.
    private static func rawData(in bytes: [UInt8]) throws -> [UInt8] {
        guard var whole = try? ProtobufMessage(bytes, name: "Transaction"), (try? whole.list(11, "contract")) == [],
            let raw = try whole.message(1, "raw_data"), raw.count > 2
        else { return bytes }
        guard try whole.list(2, "signature").isEmpty else { throw RequestError.alreadySigned() }
        try whole.requireNoOther()
        return raw
    }

    init(bytes: [UInt8]) throws {
        var message = try ProtobufMessage(bytes, name: "raw_data")
        let raw = (
            block: try message.bytes(1, "ref_block_bytes"), hash: try message.bytes(4, "ref_block_hash"),
            expiration: try message.natural(8, "expiration"), note: try message.bytes(10, "data"),
            contract: try message.message(11, "contract"), timestamp: try message.natural(14, "timestamp"),
            feeLimit: try message.natural(18, "fee_limit")
        )
        try message.requireNoOther()
        guard raw.block.count == 2, raw.hash.count == 8, let written = raw.contract else {
            throw RequestError.malformed("must have a 2-byte ref_block_bytes, an 8-byte ref_block_hash, and a contract")
        }
        let contract = try TronContract(written)
        var effects = contract.effects
        effects.memo(raw.note, in: .note)
        var burned = contract.price + Price.byte * UInt64(bytes.asField(1).count + Self.otherBytes)
        if !raw.note.isEmpty { burned += Price.note }
        if contract.permission != 0 {
            burned += Price.severalSignatures
            effects.details.append(Detail("Permission", "\(contract.permission)"))
        }
        owner = contract.owner
        takesOtherKeys = contract.permission >= 2
        hasKnownType = contract.hasKnownType
        let unreadPrice = contract.hasKnownType ? 0 : contract.price
        fee = Fee(
            Amount(raw.feeLimit + burned), isExact: false,
            remark: ", including an energy limit of \(Money(coins: raw.feeLimit))",
            withoutSideEffects: Amount(raw.feeLimit + burned - unreadPrice))
        order = [
            Detail(DetailLabel.block.rawValue, data: raw.block + raw.hash),
            Detail(.expires, "\(raw.expiration) ms since 1970; created at \(raw.timestamp)"),
        ]
        payload = bytes
        fixedBytes = raw.note.asField(10) + written.asField(11)
        self.effects = effects
    }

    func signature(by key: ExtendedKey) throws -> [UInt8] { try key.sign(SHA256.digest(payload)) }

    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        SignedTexts(
            signature: Hex.encode(signature), transaction: Hex.encode(payload.asField(1) + signature.asField(2)),
            identifier: Hex.encode(SHA256.digest(payload)))
    }
}
