// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CKeystore
import Chains
import Intent
package import Networks
import Primitives
import SecretMemory
import TextFormats

/// An encrypted key in version 3 of the Web3 Secret Storage Definition, as geth, ethers and Tron's wallets write it.
package struct Keystore: Sendable {
    /// The names of the object that holds the encrypted key. ethers writes the second.
    static let cryptoNames = ["crypto", "Crypto"]
    private static let ivBytes = 16

    private let derivation: KeyDerivation
    private let iv: [UInt8]
    private let ciphertext: [UInt8]
    private let mac: [UInt8]
    /// The last 20 bytes of the address that the file states.
    private let account: [UInt8]?

    init(_ file: JSONValue) throws(KeyFault) {
        guard (try? file.keystoreNumber("version")) == 3 else { throw .keystoreVersion }
        guard let crypto = Self.cryptoNames.compactMap(file.member).first else { throw .keystoreField("crypto") }
        guard crypto.member("cipher") == .string("aes-128-ctr") else { throw .keystoreAlgorithm }
        derivation = try KeyDerivation(crypto)
        // Old versions of eth-keyfile drop the zeros in front of the counter, and those of geth in front of the key.
        let counter = try (crypto.member("cipherparams") ?? .null).keystoreBytes("iv", count: 14...Self.ivBytes)
        iv = [UInt8](repeating: 0, count: Self.ivBytes - counter.count) + counter
        ciphertext = try crypto.keystoreBytes("ciphertext", count: 30...PlainKey.secretBytes)
        mac = try crypto.keystoreBytes("mac", count: 32...32)
        account = try Self.account(in: file)
    }

    /// Ethereum's form, or Tron's in hexadecimal digits or base58.
    private static func account(in file: JSONValue) throws(KeyFault) -> [UInt8]? {
        guard let stated = file.member("address"), stated != .null, stated != .string("") else { return nil }
        guard case .string(let text) = stated else { throw .keystoreField("address") }
        if let bytes = Hex.decode(text), (20...21).contains(bytes.count) { return Array(bytes.suffix(20)) }
        guard let bytes = Base58.usual.decode(text), bytes.count == 25 else { throw .keystoreField("address") }
        return Array(bytes[1..<21])
    }

    /// Decrypts the key.
    ///
    /// - Parameter password: UTF-8, without a line end. It may be empty.
    package func key(password: borrowing Span<UInt8>, on network: Network) throws(KeyFault) -> PlainKey {
        try PlainKey.requireSecp256k1(network)
        let secret = try decrypt(withAnySpellingOf: password)
        let key = try PlainKey(secret, on: network)
        // The MAC does not cover the counter, so only the address shows that it was damaged.
        if let account, account != Array(key.address.bytes.suffix(20)) { throw .addressDisagrees }
        return key
    }

    /// geth takes a password as it is typed, and ethers in the normal form NFKC.
    private func decrypt(withAnySpellingOf password: borrowing Span<UInt8>) throws(KeyFault) -> SecretBytes {
        if let secret = try decrypt(with: password) { return secret }
        let decomposed = try Self.spelling(of: password, as: .compatible)
        let normal = try decomposed.withBytes { text throws(KeyFault) in try Self.spelling(of: text, as: .composed) }
        return try normal.withBytes { normal throws(KeyFault) in
            guard !ConstantTime.equal(normal, password), let secret = try decrypt(with: normal) else {
                throw .wrongPassword
            }
            return secret
        }
    }

    private static func spelling(
        of text: borrowing Span<UInt8>, as form: UnicodeText.Form
    ) throws(KeyFault) -> SecretBytes {
        var bytes = try SecretBytes.zeros(UnicodeText.scratchBytes(for: text.count))
        guard let count = bytes.withMutableBytes({ UnicodeText.normalize(text, as: form, into: &$0) }) else {
            throw .wrongPassword
        }
        bytes.truncate(to: count)
        return bytes
    }

    /// - Returns: nil if the MAC does not match.
    private func decrypt(with password: borrowing Span<UInt8>) throws(KeyFault) -> SecretBytes? {
        let derived = try derivation.key(from: password)
        var secret = try SecretBytes.zeros(PlainKey.secretBytes)
        var computed = [UInt8](repeating: 0, count: mac.count)
        let count = ciphertext.count
        // Each pointer is valid for the bytes that CKeystore.h states. A short key ends where a whole one does.
        let isDone = derived.withBytes { derived in
            unsafe derived.withUnsafeBufferPointer { derived in
                secret.withMutableBytes { secret in
                    unsafe secret.withUnsafeMutableBufferPointer { secret -> Bool in
                        guard let key = derived.baseAddress, let start = secret.baseAddress else { return false }
                        guard unsafe renclave_keystore_mac(key, ciphertext, count, &computed) else { return false }
                        return unsafe renclave_keystore_decrypt(
                            key, iv, ciphertext, count, start + secret.count - count)
                    }
                }
            }
        }
        guard isDone else { throw .noMemory }
        guard ConstantTime.equal(computed.span, mac.span) else { return nil }
        return secret
    }
}

extension JSONValue {
    /// A member that is a number above zero.
    func keystoreNumber(_ name: String) throws(KeyFault) -> UInt64 {
        guard case .integer(let integer) = member(name), let number = integer.uint64, number > 0 else {
            throw .keystoreField(name)
        }
        return number
    }

    /// A member in hexadecimal digits.
    func keystoreBytes(_ name: String, count: ClosedRange<Int>) throws(KeyFault) -> [UInt8] {
        guard case .string(let text) = member(name), let bytes = Hex.decode(text), count.contains(bytes.count) else {
            throw .keystoreField(name)
        }
        return bytes
    }
}
