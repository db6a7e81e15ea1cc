// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

/// A field in the ledger's binary form. Its type tells its length, so fields without a known meaning can be passed.
struct XRPField: Sendable {
    /// The type, and the number among the fields of that type. Fields stand in this order.
    struct Key: Hashable, Comparable, Sendable, CustomStringConvertible {
        let type: UInt8
        let number: UInt8

        init(_ type: UInt8, _ number: UInt8) {
            self.type = type
            self.number = number
        }

        /// Each part has half of the first byte, or else a byte of its own.
        fileprivate init(_ reader: inout TransactionReader) throws {
            let first = try reader.byte()
            guard first != 0 || reader.rest.count >= 2 else {
                throw RequestError(.trailingBytes, "transaction", "has unexpected trailing bytes")
            }
            type = try Self.part(first >> 4, &reader)
            number = try Self.part(first & 15, &reader)
        }

        private static func part(_ half: UInt8, _ reader: inout TransactionReader) throws -> UInt8 {
            guard half == 0 else { return half }
            let whole = try reader.byte()
            guard whole >= 16 else { throw RequestError.notShortest }
            return whole
        }

        /// The fields that JSON may have and that refusals name, as in `sfields.macro` of the ledger's server.
        static let byName: [String: Key] = [
            "TransactionType": Key(1, 2), "SignerWeight": Key(1, 3), "NetworkID": Key(2, 1), "Flags": Key(2, 2),
            "SourceTag": Key(2, 3), "Sequence": Key(2, 4), "Expiration": Key(2, 10), "TransferRate": Key(2, 11),
            "DestinationTag": Key(2, 14), "QualityIn": Key(2, 20), "QualityOut": Key(2, 21),
            "OfferSequence": Key(2, 25), "LastLedgerSequence": Key(2, 27), "SetFlag": Key(2, 33),
            "ClearFlag": Key(2, 34), "SignerQuorum": Key(2, 35), "TicketCount": Key(2, 40),
            "TicketSequence": Key(2, 41), "EmailHash": Key(4, 1), "WalletLocator": Key(5, 7),
            "AccountTxnID": Key(5, 9), "InvoiceID": Key(5, 17), "DomainID": Key(5, 34), "Amount": Key(6, 1),
            "LimitAmount": Key(6, 3), "TakerPays": Key(6, 4), "TakerGets": Key(6, 5), "Fee": Key(6, 8),
            "SendMax": Key(6, 9), "DeliverMin": Key(6, 10), "MessageKey": Key(7, 2), "SigningPubKey": Key(7, 3),
            "Domain": Key(7, 7), "MemoType": Key(7, 12), "MemoData": Key(7, 13), "MemoFormat": Key(7, 14),
            "Account": Key(8, 1), "Destination": Key(8, 3), "RegularKey": Key(8, 8), "NFTokenMinter": Key(8, 9),
            "Memo": Key(14, 10), "SignerEntry": Key(14, 11), "SignerEntries": Key(15, 4), "Memos": Key(15, 9),
            "TickSize": Key(16, 16), "Paths": Key(18, 1), "CredentialIDs": Key(19, 5),
        ]

        var description: String { Self.byName.first { $0.value == self }?.key ?? "field \(number) of type \(type)" }

        /// The bytes that stand before a field's value.
        var encoded: [UInt8] {
            let first: UInt8 = (type < 16 ? type << 4 : 0) | (number < 16 ? number : 0)
            return [first] + [type, number].filter { $0 >= 16 }
        }

        static func < (one: Key, other: Key) -> Bool { (one.type, one.number) < (other.type, other.number) }
    }

    /// As in the ledger's server.
    private static let deepest = 10
    static let endOfObject = Key(14, 1)
    static let endOfArray = Key(15, 1)
    /// Numbers, hashes and currencies.
    private static let fixedLengths: [UInt8: Int] = [
        1: 2, 2: 4, 3: 8, 4: 16, 5: 32, 9: 12, 10: 4, 11: 8, 16: 1, 17: 20, 20: 12, 21: 24, 22: 48, 23: 64, 26: 20,
    ]

    let key: Key
    /// Without its length; empty for an object or an array.
    let value: [UInt8]
    /// Those of an object or an array.
    let inner: [XRPField]
    /// With its key.
    let encoded: [UInt8]

    /// A field of type 7 with up to 192 bytes.
    init(blob key: Key, _ value: [UInt8]) {
        self.init(key, value, [], encoded: key.encoded + [UInt8(clamping: value.count)] + value)
    }

    private init(_ key: Key, _ value: [UInt8], _ inner: [XRPField], encoded: [UInt8]) {
        self.key = key
        self.value = value
        self.inner = inner
        self.encoded = encoded
    }

    /// The fields of a transaction.
    static func all(in bytes: [UInt8]) throws -> [XRPField] {
        try TransactionReader.whole(bytes) { try fields(&$0, until: nil, depth: 0) }
    }

    private static func fields(_ reader: inout TransactionReader, until end: Key?, depth: Int) throws -> [XRPField] {
        guard depth <= deepest else {
            throw RequestError.malformed("has objects nested more than \(deepest) levels deep")
        }
        var fields: [XRPField] = []
        while end != nil || !reader.rest.isEmpty {
            let (key, head) = try reader.recording(Key.init)
            if key == end { break }
            if key == endOfObject || key == endOfArray || end == endOfArray && key.type != endOfObject.type {
                throw RequestError.malformed("has \(key) in an invalid position")
            }
            if end != endOfArray, let last = fields.last?.key, key <= last {
                throw RequestError.malformed("has \(key) \(key == last ? "twice" : "out of order")")
            }
            try Effects.requireFew(fields.count + 1)
            let ((value, inner), body) = try reader.recording { try content(of: key, &$0, depth: depth) }
            fields.append(XRPField(key, value, inner, encoded: head + body))
        }
        return fields
    }

    private static func content(
        of key: Key, _ reader: inout TransactionReader, depth: Int
    ) throws -> ([UInt8], [XRPField]) {
        if let length = fixedLengths[key.type] { return (try reader.take(length), []) }
        switch key.type {
        case 6: return (try reader.take(XRPAmount.length(beginningWith: reader.rest.first ?? 0)), [])
        case 7, 8, 19: return (try reader.variable(), [])
        case 14: return ([], try fields(&reader, until: endOfObject, depth: depth + 1))
        case 15: return ([], try fields(&reader, until: endOfArray, depth: depth + 1))
        case 18: return (try reader.recording { try $0.skipPaths() }.1, [])
        case 24: return (try reader.recording { try $0.skipIssue() }.1, [])
        case 25: return (try reader.recording { try $0.skipBridge() }.1, [])
        default: throw RequestError.unknown("field type", key.type)
        }
    }
}

extension TransactionReader {
    /// Bytes after a length of one to three bytes. Each length has only one form.
    fileprivate mutating func variable() throws -> [UInt8] {
        switch Int(try byte()) {
        case let first where first <= 192: try take(first)
        case let first where first <= 240: try take(193 + (first - 193) * 256 + Int(byte()))
        case let first: try take(12_481 + (first - 241) * 65_536 + Int(bigEndian(UInt16.self)))
        }
    }

    /// A step has flags for an account, a currency and an issuer. 0xFF begins the next path, and 0 ends the last.
    fileprivate mutating func skipPaths() throws {
        while case let flags = try byte(), flags != 0 {
            guard flags != 0xFF else { continue }
            guard flags & ~0x31 == 0 else { throw RequestError.unknown("path step type", flags) }
            _ = try take(20 * flags.nonzeroBitCount)
        }
    }

    /// XRP has only a currency of zeros. A multi-purpose token has the issuer 1, and a number after it.
    fileprivate mutating func skipIssue() throws {
        guard try take(20).contains(where: { $0 != 0 }) else { return }
        if try take(20) == [UInt8](repeating: 0, count: 19) + [1] { _ = try take(4) }
    }

    /// An account and an issue on each of two chains.
    fileprivate mutating func skipBridge() throws {
        for _ in 0..<2 {
            _ = try variable()
            try skipIssue()
        }
    }
}
