// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// A `SignDoc` in the direct mode, for one signer and perhaps a sponsor who pays the fee.
struct CosmosTransaction: AccountTransaction {
    /// `ModeInfo` with a single signer and `SIGN_MODE_DIRECT`.
    private static let directMode: [UInt8] = [0x0A, 2, 0x08, 1]
    /// They get the fee. No rule can name them.
    private static let validators = Address(bytes: [], text: "the validators")

    let owner: Address?
    let publicKey: [UInt8]?
    let chainID: ChainID?
    let fee: Fee
    let effects: Effects
    let order: [Detail]
    let payload: [UInt8]
    let fixedBytes: [UInt8]?
    /// `TxRaw` without its signature.
    private let unsigned: [UInt8]
    /// Whether a second signature must follow.
    private let hasSponsor: Bool
    /// With the prefix of the owner.
    private let family: CosmosFamily

    init(bytes: [UInt8], in family: CosmosFamily) throws {
        let document = try ProtobufMessage.whole(bytes, name: "SignDoc") { document in
            (
                body: try document.bytes(1, "body_bytes"), info: try document.bytes(2, "auth_info_bytes"),
                chain: try document.bytes(3, "chain_id"), account: try document.number(4, "account_number")
            )
        }
        // `TxRaw` has its signature where a `SignDoc` has the chain id.
        guard document.chain.count != 64 else { throw RequestError.alreadySigned() }
        guard let chain = ChainID(text: document.chain) else {
            throw RequestError(
                .badChainID, "transaction", "must have a chain_id of 1 to 50 letters, digits, periods or hyphens",
                hint: document.body.isEmpty ? nil : "send the SignDoc, which contains the chain ID, instead of the Tx")
        }
        let body = try Body(document.body)
        let (signers, price) = try ProtobufMessage.whole(document.info, name: "AuthInfo") {
            (try $0.list(1, "signer_infos"), try $0.message(2, "fee"))
        }
        let signer = try Self.firstSigner(signers)
        var messages = CosmosMessages(family, on: chain)
        for (index, message) in body.messages.enumerated() { try messages.read(message, place: "messages[\(index)]") }
        var effects = messages.effects
        let (fee, payer, payment) = try Self.fee(price ?? [], in: family, &effects)
        self.fee = fee
        hasSponsor = signers.count == 2
        if hasSponsor { try Self.requireSponsor(signers[1], payer: payer, owner: messages.owner) }
        // The memo stays on this chain, so an exchange on another one cannot find its customer by it.
        effects.memo(body.memo, in: messages.crossesChains ? .attachment : .note)
        owner = messages.owner
        publicKey = signer.key
        chainID = chain
        order = [Detail(.sequence, "\(signer.sequence), account number \(document.account)")] + body.order
        payload = bytes
        fixedBytes =
            body.messages.flatMap { $0.asField(1) } + body.memo.asField(2) + document.chain.asField(3)
            + payment.asField(4)
        unsigned = document.body.asField(1) + document.info.asField(2)
        self.effects = effects
        self.family = messages.family
    }

    private struct Body {
        var messages: [[UInt8]] = []
        var memo: [UInt8] = []
        var order: [Detail] = []

        init(_ bytes: [UInt8]) throws {
            try ProtobufMessage.whole(bytes, name: "TxBody") { body in
                messages = try body.list(1, "messages")
                memo = try body.bytes(2, "memo")
                let height = try body.number(3, "timeout_height")
                if height != 0 { order.append(Detail(.lastBlock, "\(height)")) }
                if try body.flag(4, "unordered") { order.append(Detail("Unordered", "yes")) }
                guard let time = try body.message(5, "timeout_timestamp") else { return }
                let (seconds, nanoseconds) = try ProtobufMessage.whole(time, name: "timeout_timestamp") {
                    (try $0.number(1, "seconds"), try $0.number(2, "nanos"))
                }
                order.append(Detail(.expires, "\(Int64(bitPattern: seconds)) s and \(nanoseconds) ns since 1970"))
            }
            guard !messages.isEmpty else { throw RequestError.malformed("must contain at least one message") }
        }
    }

    private static var tooManySigners: RequestError {
        RequestError(
            .notSupported, "transaction",
            "must have exactly one signer, plus an optional second signer that only pays the fee")
    }

    /// The chain wants the signers of the messages first, and then the fee's payer.
    private static func requireSponsor(_ signer: [UInt8], payer: [UInt8], owner: Address?) throws {
        guard let owner, let sponsor = CosmosFamily.address(withAnyPrefix: payer), sponsor != owner else {
            throw tooManySigners
        }
        _ = try ProtobufMessage.whole(signer, name: "SignerInfo") {
            (try $0.message(1, "public_key"), try $0.message(2, "mode_info"), try $0.number(3, "sequence"))
        }
    }

    private static func firstSigner(_ signers: [[UInt8]]) throws -> (key: [UInt8]?, sequence: UInt64) {
        guard (1...2).contains(signers.count) else { throw tooManySigners }
        let (key, mode, sequence) = try ProtobufMessage.whole(signers[0], name: "SignerInfo") {
            (try $0.message(1, "public_key"), try $0.message(2, "mode_info"), try $0.number(3, "sequence"))
        }
        guard mode == directMode else {
            throw RequestError(.notSupported, "transaction", "must use SIGN_MODE_DIRECT")
        }
        // The chain knows the key of an account that has signed before.
        guard let (type, value) = try key.map({ try ProtobufMessage.any($0, name: "public_key") }) else {
            return (nil, sequence)
        }
        guard type.elementsEqual("/cosmos.crypto.secp256k1.PubKey".utf8) else {
            throw RequestError(.foreignKey, "transaction", "contains a public key that isn't a single secp256k1 key")
        }
        return (try ProtobufMessage.whole(value, name: "PubKey") { try $0.bytes(1, "key") }, sequence)
    }

    /// What it pays in tokens is a payment, so that the limits for those hold. It counts even if another account pays.
    ///
    /// - Returns: also its `payer`, and as bytes who pays and what in tokens.
    private static func fee(
        _ bytes: [UInt8], in family: CosmosFamily, _ effects: inout Effects
    ) throws -> (Fee, payer: [UInt8], payment: [UInt8]) {
        try ProtobufMessage.whole(bytes, name: "Fee") { fee in
            var (coins, payment) = (Amount.zero, [UInt8]())
            for written in try fee.list(1, "amount") {
                let money = try family.money(written)
                if money.asset == .coin {
                    coins = coins + money.amount
                } else {
                    var transfer = Transfer(money, to: Receiver(validators), place: "the fee", remark: ", as a fee")
                    transfer.isFee = true
                    effects.actions.append(.pay(transfer))
                    payment += written.asField(1)
                }
            }
            effects.details.append(Detail(ofFee: .gas, "\(try fee.number(2, "gas_limit"))"))
            let (payer, granter) = (try fee.bytes(3, "payer"), try fee.bytes(4, "granter"))
            for (field, label, account) in [(3, "payer", payer), (4, "granter", granter)] as [(UInt64, String, [UInt8])]
            {
                if !account.isEmpty { effects.details.append(Detail("Fee's \(label)", text: account)) }
                payment += account.asField(field)
            }
            return (Fee(coins, isExact: true, remark: ""), payer, payment)
        }
    }

    func address(of key: ExtendedKey, on network: Network) throws -> Address { try family.address(of: key) }

    func signature(by key: ExtendedKey) throws -> [UInt8] { Array(try key.sign(SHA256.digest(payload)).prefix(64)) }

    /// The id covers the sponsor's signature, so it is not known yet.
    func texts(signature: [UInt8], publicKey: [UInt8]) -> SignedTexts {
        let signed = unsigned + signature.asField(3)
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Base64.encode(signed),
            identifier: hasSponsor ? nil : Hex.encode(SHA256.digest(signed)).uppercased())
    }
}
