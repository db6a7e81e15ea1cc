// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// The XRP Ledger.
struct XRPFamily: ChainFamily {
    func address(of key: ExtendedKey) throws -> Address { .xrp(ChainHash.hash160(try key.publicKey())) }

    func address(in node: JSONNode) throws(RequestError) -> Address {
        guard let address = Self.address(try node.string()) else {
            throw node.refusal(
                .badEncoding, "is not a valid XRP address", hint: #"use the classic address, and put its tag in "memo""#
            )
        }
        return address
    }

    /// Reads an X-address (XLS-5): two bytes for the main network, the account, whether it has a tag, and the tag in
    /// eight bytes, the lowest first.
    func taggedAddress(in node: JSONNode) throws(RequestError) -> TaggedAddress? {
        guard let bytes = Base58.ripple.decodeChecked(try node.string()), bytes.count == 31 else { return nil }
        let (hasTag, tag) = (bytes[22] == 1, Amount(bytes: bytes[23...].reversed()))
        guard bytes.starts(with: [0x05, 0x44]), bytes[22] <= 1, tag.bitCount <= (hasTag ? 32 : 0) else {
            throw node.refusal(
                .badEncoding, "is not a valid mainnet X-address",
                hint: #"use the classic address, and put its tag in "memo""#)
        }
        return (.xrp(Array(bytes[2..<22])), hasTag ? Array(tag.description.utf8) : nil)
    }

    /// Reads `USD.rIssuer`. A longer code is its name, such as `RLUSD`, or 40 hexadecimal digits.
    func token(in node: JSONNode) throws(RequestError) -> Address {
        let parts = try node.string().split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        if parts.count == 2, let currency = Self.currency(named: parts[0]), let issuer = Self.address(parts[1]) {
            return .xrpToken(currency, of: issuer)
        }
        throw node.refusal(
            .badEncoding, "is not a valid XRP Ledger token", hint: "specify the currency and issuer, such as USD.r…")
    }

    func read(_ request: SigningRequest) throws -> any Signable {
        try request.transactionOrDigest { written in
            let node = try written.unwrapped()
            return try XRPTransaction(bytes: node.kind == .object ? XRPJSON.bytes(of: node) : node.hexTransaction())
        }
    }

    /// Reads a classic address.
    static func address(_ text: String) -> Address? {
        guard let bytes = Base58.ripple.decodeChecked(text), bytes.count == 21, bytes[0] == 0 else { return nil }
        return .xrp(Array(bytes.dropFirst()))
    }

    /// The 20 bytes of a token's code; nil for XRP itself.
    static func currency(named name: String) -> [UInt8]? {
        let code = Array(name.utf8)
        if code.count == 3 { return name == "XRP" ? nil : currency(code) }
        if (4...20).contains(code.count), code.isAlphanumeric(or: "_-") {
            return code + [UInt8](repeating: 0, count: 20 - code.count)
        }
        guard let bytes = Hex.decode(name), bytes.count == 20 else { return nil }
        return bytes
    }

    /// The 20 bytes of a code of three characters.
    fileprivate static func currency(_ code: [UInt8]) -> [UInt8] {
        [UInt8](repeating: 0, count: 12) + code + [UInt8](repeating: 0, count: 5)
    }
}

extension Address {
    /// Of 20 bytes.
    static func xrp(_ bytes: [UInt8]) -> Address { Address(bytes: bytes, text: Base58.ripple.checked([0] + bytes)) }

    /// - Parameter currency: 20 bytes.
    static func xrpToken(_ currency: [UInt8], of issuer: Address) -> Address {
        let code = Array(currency[12..<15])
        let isPlain =
            currency == XRPFamily.currency(code) && code.isAlphanumeric(or: "?!#$%^&*<>(){}[]|")
            && !code.elementsEqual("XRP".utf8)
        let name = isPlain ? String(decoding: code, as: UTF8.self) : Hex.encode(currency).uppercased()
        return Address(bytes: currency + issuer.bytes, text: "\(name).\(issuer)")
    }
}
