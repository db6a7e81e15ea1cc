// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// Turns the JSON of `raw_data`, as nodes, tronpy and TronWeb write it, into its one encoding.
///
/// It judges nothing: ``TronTransaction`` reads the bytes like any others.
enum TronJSON {
    /// A field of a message, as in `core/Tron.proto` and `core/contract` of tronprotocol/protocol.
    private typealias Field = (number: UInt64, name: String, form: Form)

    private enum Form {
        case number, truth, hex, text, address
        /// A word, or its place in this list.
        case choice([String])
        case message([Field])
        case list([Field])
        /// A list with one contract.
        case contracts
    }

    private static let raw: [Field] = [
        (1, "ref_block_bytes", .hex), (4, "ref_block_hash", .hex), (8, "expiration", .number), (10, "data", .hex),
        (11, "contract", .contracts), (14, "timestamp", .number), (18, "fee_limit", .number),
    ]
    private static let permission: [Field] = [
        (1, "type", .choice(["Owner", "Witness", "Active"])), (2, "id", .number), (3, "permission_name", .text),
        (4, "threshold", .number), (5, "parent_id", .number), (6, "operations", .hex),
        (7, "keys", .list([(1, "address", .address), (2, "weight", .number)])),
    ]
    private static let resource = Form.choice(["BANDWIDTH", "ENERGY", "TRON_POWER"])
    private static let lending: [Field] = [
        (2, "resource", resource), (3, "balance", .number), (4, "receiver_address", .address),
    ]

    /// Those after `owner_address`.
    private static func fields(of kind: TronContract.Kind) -> [Field] {
        switch kind {
        case .transfer: [(2, "to_address", .address), (3, "amount", .number)]
        case .triggerSmart:
            [
                (2, "contract_address", .address), (3, "call_value", .number), (4, "data", .hex),
                (5, "call_token_value", .number), (6, "token_id", .number),
            ]
        case .accountPermissionUpdate:
            [
                (2, "owner", .message(permission)), (3, "witness", .message(permission)),
                (4, "actives", .list(permission)),
            ]
        case .freezeBalanceV2: [(2, "frozen_balance", .number), (3, "resource", resource)]
        case .unfreezeBalanceV2: [(2, "unfreeze_balance", .number), (3, "resource", resource)]
        case .delegateResource: lending + [(5, "lock", .truth), (6, "lock_period", .number)]
        case .unDelegateResource: lending
        case .withdrawBalance, .withdrawExpireUnfreeze: []
        }
    }

    /// The bytes of `raw_data`.
    static func bytes(ofRawData node: JSONNode) throws -> [UInt8] { try message(node, raw) }

    /// Whether the contract of `raw_data` has a type that is read. No other can be encoded.
    static func hasKnownType(_ node: JSONNode) throws -> Bool {
        try kind(of: only(node.object().required("contract")).object()) != nil
    }

    private static func message(_ node: JSONNode, _ fields: [Field]) throws -> [UInt8] {
        let object = try node.object(fields.map(\.name))
        return try fields.flatMap { field in try object[field.name].map { try encode($0, as: field) } ?? [] }
    }

    private static func encode(_ node: JSONNode, as field: Field) throws -> [UInt8] {
        switch field.form {
        case .number: try encode(node.amount(bits: 63).low, at: field.number)
        case .truth: try encode(node.truth() ? 1 : 0, at: field.number)
        case .choice(let words): try encode(place(of: node, in: words), at: field.number)
        case .hex: try encode(node.hex(), at: field.number)
        case .text: try encode(node.utf8(), at: field.number)
        case .address: try encode(address(node), at: field.number)
        case .message(let fields): try message(node, fields).asField(field.number)
        case .list(let fields): try node.elements(atMost: 64).flatMap { try message($0, fields).asField(field.number) }
        case .contracts: try contract(only(node)).asField(field.number)
        }
    }

    // The one encoding leaves out the number 0, and a field without bytes.
    private static func encode(_ number: UInt64, at field: UInt64) -> [UInt8] {
        number == 0 ? [] : [UInt8].varint(8 * field) + [UInt8].varint(number)
    }

    private static func encode(_ bytes: [UInt8], at field: UInt64) -> [UInt8] {
        bytes.isEmpty ? [] : bytes.asField(field)
    }

    private static func only(_ contracts: JSONNode) throws -> JSONNode {
        guard let contract = try contracts.elements(atMost: 1).first else {
            throw contracts.refusal(.badTransaction, "must contain exactly one contract")
        }
        return contract
    }

    private static func kind(of contract: JSONBody) throws -> TronContract.Kind? {
        let type = try contract.required("type").string()
        return TronContract.Kind.allCases.first { "\($0.name)Contract" == type }
    }

    private static func contract(_ node: JSONNode) throws -> [UInt8] {
        let object = try node.object(["type", "parameter", "Permission_id"])
        guard let kind = try kind(of: object) else {
            throw try object.required("type").refusal(
                .notSupported, "is a type that the enclave accepts only in serialized form",
                hint: "add raw_data_hex, as TronWeb's transactionBuilder does; with tronpy, send "
                    + #"client.get_sign_weight(txn)["transaction"]"#)
        }
        let parameter = try object.required("parameter").object(["type_url", "value"])
        let url = try parameter.required("type_url").utf8()
        let value = try message(parameter.required("value"), [(1, "owner_address", .address)] + fields(of: kind))
        let permission = try object["Permission_id"]?.amount(bits: 31).low ?? 0
        let any = encode(url, at: 1) + encode(value, at: 2)
        return encode(kind.rawValue, at: 1) + any.asField(2) + encode(permission, at: 5)
    }

    private static func place(of node: JSONNode, in words: [String]) throws -> UInt64 {
        if node.kind == .number { return UInt64(try node.number(in: 0...words.count - 1)) }
        guard let place = words.firstIndex(of: try node.string()) else {
            throw node.refusal(.badTransaction, "must be one of \(words.joined(separator: ", "))")
        }
        return UInt64(place)
    }

    /// Hexadecimal digits, or the form `T…` that goes with `"visible":true`.
    private static func address(_ node: JSONNode) throws -> [UInt8] {
        guard try node.string().hasPrefix("T") else { return try node.hex() }
        return [TronFamily.prefix] + (try TronFamily().address(in: node).bytes)
    }
}
