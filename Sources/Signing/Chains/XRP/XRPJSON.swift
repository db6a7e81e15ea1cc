// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// Turns the JSON of a transaction, as nodes, xrpl-py and xrpl.js write it, into its one encoding.
///
/// It judges nothing: ``XRPTransaction`` reads the bytes like any others.
enum XRPJSON {
    private typealias Key = XRPField.Key

    /// As in `transactions.macro` of the ledger's server.
    private static let types: [String: UInt16] = [
        "Payment": 0, "AccountSet": 3, "SetRegularKey": 5, "OfferCreate": 7, "OfferCancel": 8, "TicketCreate": 10,
        "SignerListSet": 12, "TrustSet": 20, "AccountDelete": 21,
    ]
    private static let otherWay = "send the hex output of encode() from xrpl.core.binarycodec or xrpl.js"
    private static let mostDrops: UInt64 = 100_000_000_000_000_000

    /// The bytes of a transaction.
    static func bytes(of node: JSONNode) throws -> [UInt8] {
        let object = try node.object()
        // These two refusals say more than that of a field which comes with them.
        _ = try type(object.required("TransactionType", hint: "with xrpl-py, send to_xrpl(), not to_dict()"))
        guard object["TxnSignature"] == nil, object["Signers"] == nil else { throw RequestError.alreadySigned() }
        return try fields(of: node)
    }

    private static func fields(of node: JSONNode) throws -> [UInt8] {
        let object = try node.object()
        let members = try object.names.map { name -> (key: Key, node: JSONNode) in
            let member = try object.required(name)
            guard let key = Key.byName[name] else {
                throw member.refusal(.unknownField, "is unknown", hint: "call autofill() first, or \(otherWay)")
            }
            return (key, member)
        }
        return try members.sorted { $0.key < $1.key }.flatMap { try $0.key.encoded + value($0.node, of: $0.key) }
    }

    private static func value(_ node: JSONNode, of key: Key) throws -> [UInt8] {
        if key == Key(1, 2) { return bigEndian(UInt64(try type(node)), count: 2) }
        switch key.type {
        case 16: return try number(node, count: 1)
        case 1: return try number(node, count: 2)
        case 2: return try number(node, count: 4)
        case 4: return try node.hex(count: 16)
        case 5: return try node.hex(count: 32)
        case 6: return try amount(node)
        case 7: return try variable(node.hex(), in: node)
        case 8: return try variable(account(node), in: node)
        case 14: return try fields(of: node) + XRPField.endOfObject.encoded
        case 15: return try node.elements(atMost: 64).flatMap(fields(of:)) + XRPField.endOfArray.encoded
        case 18: return try paths(node)
        case 19: return try variable(node.elements(atMost: 64).flatMap { try $0.hex(count: 32) }, in: node)
        default: throw RequestError.unknown("field type", key.type)
        }
    }

    private static func type(_ node: JSONNode) throws -> UInt16 {
        guard let type = types[try node.string()] else {
            throw node.refusal(
                .notSupported, "is a type that the enclave accepts only in serialized form", hint: otherWay)
        }
        return type
    }

    private static func bigEndian(_ number: UInt64, count: Int) -> [UInt8] { Array(Amount(number).word.suffix(count)) }

    private static func number(_ node: JSONNode, count: Int) throws -> [UInt8] {
        guard node.kind != .object else {
            throw node.refusal(
                .wrongType, "must be a number", hint: "call autofill() to convert named flags to a number")
        }
        return bigEndian(UInt64(try node.number(in: 0...(1 << (8 * count) - 1))), count: count)
    }

    /// Bytes after a length of one or two bytes.
    private static func variable(_ bytes: [UInt8], in node: JSONNode) throws -> [UInt8] {
        guard bytes.count <= 12_480 else { throw node.refusal(.outOfRange, "must be at most 12480 bytes long") }
        guard bytes.count > 192 else { return [UInt8(bytes.count)] + bytes }
        let (high, low) = (bytes.count - 193).quotientAndRemainder(dividingBy: 256)
        return [UInt8(193 + high), UInt8(low)] + bytes
    }

    private static func account(_ node: JSONNode) throws -> [UInt8] {
        guard let address = XRPFamily.address(try node.string()) else {
            throw node.refusal(
                .badEncoding, "is not a valid classic XRP address",
                hint: "call autofill() to convert an X-address to a classic address and a tag")
        }
        return address.bytes
    }

    private static func currency(_ node: JSONNode) throws -> [UInt8] {
        guard let currency = XRPFamily.currency(named: try node.string()) else {
            throw node.refusal(.badEncoding, "is not a valid currency code", hint: "use 3 characters or 40 hex digits")
        }
        return currency
    }

    // MARK: Amounts

    private static func amount(_ node: JSONNode) throws -> [UInt8] {
        guard node.kind == .object else {
            guard let drops = UInt64(try node.string()), drops <= mostDrops else {
                throw node.refusal(
                    .outOfRange, "must be a whole number of drops, up to 10^17",
                    hint: "use xrp_to_drops() or xrpToDrops()")
            }
            return bigEndian(1 << 62 | drops, count: 8)
        }
        let token = try node.object(["currency", "issuer", "value"]) { stranger throws(RequestError) in
            throw RequestError(.unknownField, stranger.path, "is unknown", hint: otherWay)
        }
        let value = bigEndian(try floating(token.required("value")), count: 8)
        return try value + currency(token.required("currency")) + account(token.required("issuer"))
    }

    /// Two marks, a power of ten and 16 digits, from a text such as `25.5` or `2.55e1`. It never rounds.
    private static func floating(_ node: JSONNode) throws -> UInt64 {
        let parts = try node.string().lowercased().split(separator: "e", maxSplits: 1, omittingEmptySubsequences: false)
        guard let number = WholeUnits(String(parts[0])), let power = Int16(parts.count == 2 ? parts[1] : "0") else {
            throw node.refusal(.badEncoding, "must be an unsigned decimal number")
        }
        guard !number.isZero else { return 1 << 63 }
        let digits = number.smallestUnits.description
        let exponent = Int(power) - number.decimals + digits.count - 16
        guard digits.dropFirst(16).allSatisfy({ $0 == "0" }), (-96...80).contains(exponent),
            let mantissa = UInt64((digits + String(repeating: "0", count: 16)).prefix(16))
        else {
            throw node.refusal(
                .outOfRange, "must have at most 16 significant digits, and be at least 1e-81 and less than 1e96")
        }
        return 3 << 62 | UInt64(exponent + 97) << 54 | mantissa
    }

    // MARK: Paths

    /// 0xFF stands between two paths, and 0 after the last.
    private static func paths(_ node: JSONNode) throws -> [UInt8] {
        let paths = try node.elements(atMost: 64).map { try $0.elements(atMost: 64).flatMap(step) }
        guard !paths.isEmpty, !paths.contains([]) else {
            throw node.refusal(.badTransaction, "must not be empty or contain an empty path")
        }
        return Array(paths.joined(separator: [0xFF])) + [0]
    }

    /// A byte with a flag for each part, and the parts. A node that has found the path repeats that byte as `type`.
    private static func step(_ node: JSONNode) throws -> [UInt8] {
        let object = try node.object(["account", "currency", "issuer", "type", "type_hex"])
        var (flags, parts) = (UInt8(0), [UInt8]())
        for (name, flag) in [("account", 0x01), ("currency", 0x10), ("issuer", 0x20)] as [(String, UInt8)] {
            guard let part = object[name] else { continue }
            flags |= flag
            if name != "currency" {
                parts += try account(part)
            } else {
                parts += try part.string() == "XRP" ? [UInt8](repeating: 0, count: 20) : currency(part)
            }
        }
        let stated = try [object["type"]?.amount(), object["type_hex"].map { Amount(bytes: try $0.hex()) }]
        guard flags != 0, stated.allSatisfy({ $0 == nil || $0 == Amount(UInt64(flags)) }) else {
            throw node.refusal(.badTransaction, "must have an account, a currency or an issuer that matches its type")
        }
        return [flags] + parts
    }
}
