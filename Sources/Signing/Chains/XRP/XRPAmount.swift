// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// An amount of XRP, or of a token with its issuer.
struct XRPAmount {
    private static let tokenMark: UInt8 = 0x80
    private static let positiveMark: UInt8 = 0x40
    private static let multiPurposeMark: UInt8 = 0x20

    let money: Money
    /// nil for XRP.
    let issuer: Address?

    static func length(beginningWith first: UInt8) -> Int {
        if first & tokenMark != 0 { return 48 }
        return first & multiPurposeMark != 0 ? 33 : 8
    }

    /// nil for a multi-purpose token, which is not read.
    init?(_ field: XRPField) throws {
        let bytes = field.value
        guard bytes.count != 33 else { return nil }
        var reader = TransactionReader(bytes)
        let number = try reader.bigEndian(UInt64.self)
        let isZeroOfToken = number == 1 << 63
        guard bytes[0] & Self.positiveMark != 0 || isZeroOfToken else {
            throw RequestError.malformed("has a negative \(field.key)")
        }
        guard bytes.count == 48 else {
            money = Money(coins: number & (1 << 61 - 1))
            issuer = nil
            return
        }
        let (currency, issuer) = (try reader.take(20), Address.xrp(try reader.take(20)))
        let token = Asset.token(contract: .xrpToken(currency, of: issuer), decimals: Family.xrpTokenDecimals)
        money = Money(isZeroOfToken ? .zero : try Self.units(ofFloating: number, in: field.key), token)
        self.issuer = issuer
    }

    /// 16 digits times a power of ten. What is finer than the smallest unit is rounded up.
    private static func units(ofFloating number: UInt64, in key: XRPField.Key) throws -> Amount {
        var digits = number & (1 << 54 - 1)
        let exponent = Int(number >> 54 & 0xFF) - 97
        guard (1_000_000_000_000_000..<10_000_000_000_000_000).contains(digits), (-96...80).contains(exponent) else {
            throw RequestError.malformed("has a number in \(key) that isn't normalized or is out of range")
        }
        let shift = exponent + Family.xrpTokenDecimals
        for _ in stride(from: shift, to: 0, by: 1) { digits = (digits + 9) / 10 }
        return WholeUnits(Amount(digits), decimals: 0).amount(decimals: max(shift, 0))
    }
}
