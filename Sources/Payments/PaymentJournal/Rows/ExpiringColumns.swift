// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import PaymentEngine
import SignerAPI
import TextFormats

extension SolanaTransfer: JSONColumn {
    init(_ fields: JSONBody) throws {
        let token = try fields["token"].map { node in
            let fields = try node.object()
            let program = try fields.required("program")
            guard let known = SolanaProgram(rawValue: try program.string()) else {
                throw program.refusal(.outOfRange, "is unknown")
            }
            return try Token(
                mint: fields.required("mint").hex(count: 32),
                decimals: UInt8(fields.required("decimals").number(in: 0...255)), program: known,
                source: fields.required("source").hex(count: 32),
                destination: fields.required("destination").hex(count: 32))
        }
        try self.init(
            recipient: fields.required("recipient").hex(count: 32),
            amount: fields.required("amount").amount(bits: 64).low, token: token)
        unchecked = try fields["unchecked"].map { UncheckedRecipient(rawValue: try $0.string()) ?? .notInRules }
    }

    var json: JSONValue {
        let written = token.map {
            JSONValue.fields([
                "mint": .hex($0.mint), "decimals": .number($0.decimals), "program": .string($0.program.rawValue),
                "source": .hex($0.source), "destination": .hex($0.destination),
            ])
        }
        return .fields([
            "recipient": .hex(recipient), "amount": .string("\(amount)"), "token": written,
            "unchecked": unchecked.map { .string($0.rawValue) },
        ])
    }
}

extension SolanaTransaction: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            transfer: SolanaTransfer(fields.required("transfer").object()), message: fields.required("message").hex(),
            firstSlot: fields.count("first_slot"), lastValidHeight: fields.count("last_valid_height"),
            fee: UInt64(fields.count("fee")), networkFee: fields["network_fee"]?.amount())
    }

    var json: JSONValue {
        .fields([
            "transfer": transfer.json, "message": .hex(message), "first_slot": .number(firstSlot),
            "last_valid_height": .number(lastValidHeight), "fee": .number(fee),
            "network_fee": networkFee.map { .string("\($0)") },
        ])
    }
}

extension TronTransfer: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            recipient: fields.required("recipient").hex(count: 20), amount: fields.required("amount").amount(bits: 256),
            token: fields["token"]?.hex(count: 20), isNamed: fields.required("is_named").truth())
    }

    var json: JSONValue {
        .fields([
            "recipient": .hex(recipient), "amount": .string("\(amount)"), "token": token.map(JSONValue.hex),
            "is_named": .bool(isNamed),
        ])
    }
}

extension TronTransaction: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            transfer: TronTransfer(fields.required("transfer").object()), rawData: fields.required("raw_data").hex(),
            referenceBlock: fields.count("reference_block"), expiration: fields.count("expiration"),
            feeLimit: UInt64(fields.count("fee_limit")), energy: fields.count("energy"),
            activates: fields.required("activates").truth())
    }

    var json: JSONValue {
        .fields([
            "transfer": transfer.json, "raw_data": .hex(rawData), "reference_block": .number(referenceBlock),
            "expiration": .number(expiration), "fee_limit": .number(feeLimit), "energy": .number(energy),
            "activates": .bool(activates),
        ])
    }
}
