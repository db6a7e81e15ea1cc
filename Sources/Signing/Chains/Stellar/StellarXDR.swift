// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

// XDR, and the types that Stellar's operations share.

extension TransactionReader {
    /// The number that chooses a case of a union.
    mutating func choice(_ what: String, among known: ClosedRange<UInt32>) throws -> UInt32 {
        let number = try bigEndian(UInt32.self)
        guard known.contains(number) else { throw RequestError.unknown(what, number) }
        return number
    }

    mutating func optional<Element>(_ read: (inout TransactionReader) throws -> Element) throws -> Element? {
        let flag = try bigEndian(UInt32.self)
        guard flag <= 1 else { throw RequestError.badPresenceFlag(flag) }
        guard flag == 1 else { return nil }
        return try read(&self)
    }

    mutating func array<Element>(
        atMost limit: Int, _ read: (inout TransactionReader) throws -> Element
    ) throws -> [Element] {
        try list(count(atMost: limit), read)
    }

    /// Bytes after their length. Zeros fill their last four.
    mutating func opaque(atMost limit: Int) throws -> [UInt8] {
        let bytes = try take(count(atMost: limit))
        guard try take(-bytes.count & 3).allSatisfy({ $0 == 0 }) else {
            throw RequestError.malformed("has non-zero padding")
        }
        return bytes
    }

    private mutating func count(atMost limit: Int) throws -> Int {
        let count = Int(try bigEndian(UInt32.self))
        guard count <= limit else {
            throw RequestError.malformed(
                """
                contains a list or string that exceeds the maximum length of \
                \(limit)\(limit == 28 ? " bytes for a text memo" : "")
                """)
        }
        return count
    }

    mutating func stellarAmount() throws -> Amount {
        let number = try bigEndian(UInt64.self)
        guard number <= Int64.max else { throw RequestError.malformed("has a negative amount") }
        return Amount(number)
    }

    mutating func stellarAccount() throws -> Address {
        _ = try choice("account type", among: 0...0)
        return .stellar(try take(32))
    }

    /// An account, perhaps with an id that tells the receiver's customers apart.
    mutating func muxedAccount() throws -> Address {
        guard rest.starts(with: [0, 0, 1, 0]) else { return try stellarAccount() }
        let identifier = try take(12).suffix(8)
        return .stellar(try take(32) + identifier)
    }

    /// The account whose key signs, without its id.
    mutating func sourceAccount() throws -> Address { .stellar(Array(try muxedAccount().bytes.prefix(32))) }

    mutating func stellarAsset() throws -> Asset {
        let kind = try choice("asset type", among: 0...2)
        guard kind != 0 else { return .coin }
        let padded = try take(kind == 1 ? 4 : 12)
        let code = Array(padded.prefix { $0 != 0 })
        guard padded.dropFirst(code.count).allSatisfy({ $0 == 0 }), (code.count <= 4) == (kind == 1),
            let token = Address(stellarCode: code, of: try stellarAccount())
        else { throw RequestError.malformed("has an invalid asset code") }
        return .token(contract: token, decimals: Family.stellarDecimals)
    }

    /// Passes the mark of a liquidity pool, if one stands in place of an asset.
    mutating func passesPoolMark() throws -> Bool {
        guard rest.starts(with: [0, 0, 0, 3]) else { return false }
        _ = try take(4)
        return true
    }

    /// nil unless the signer is a plain key.
    mutating func signerKey() throws -> Address? {
        let (kind, bytes) = (try choice("signer type", among: 0...3), try take(32))
        if kind == 3 { _ = try opaque(atMost: 64) }
        return kind == 0 ? .stellar(bytes) : nil
    }
}
