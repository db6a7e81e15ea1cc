// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import TextFormats

extension JSONNode {
    /// The characters of a number, which may be in a string.
    package func digits() throws(RequestError) -> [UInt8] {
        guard kind == .number || kind == .string else { throw refusal(.wrongType, "must be a number or a string") }
        return kind == .number ? written : try utf8()
    }

    /// A whole number: in decimal digits, or in hexadecimal digits after `0x`.
    package func amount(bits: Int = 256) throws(RequestError) -> Amount { try amount(digits(), bits: bits) }

    /// The same, from what ``digits()`` has given.
    package func amount(_ digits: [UInt8], bits: Int) throws(RequestError) -> Amount {
        guard let amount = Amount(digits: digits[...]), amount.bitCount <= bits else {
            throw refusal(
                .outOfRange, "must be a whole number from 0 to 2^\(bits) - 1",
                hint: "use decimal digits without a decimal point or exponent, or 0x followed by hex digits")
        }
        return amount
    }
}
