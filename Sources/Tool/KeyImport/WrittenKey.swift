// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
package import Networks
package import SecretMemory
import TextFormats

/// The content of a key's file. All that is not encrypted stays in locked memory.
package enum WrittenKey: ~Copyable {
    /// 32 bytes, from hexadecimal digits.
    case scalar(SecretBytes)
    /// Solana's 64 bytes: the seed, then the public key.
    case keypair(SecretBytes)
    case keystore(Keystore)

    private static let keypairBytes = 2 * PlainKey.secretBytes

    /// Reads a file. It does none of a keystore's costly work.
    package static func read(_ file: borrowing Span<UInt8>) throws(KeyFault) -> WrittenKey {
        guard (try? SavedText.content(of: file)) != nil else { throw .notUTF8 }
        let content = file.extracting(SavedText.trimmed(file))
        if content.begins(with: "{") { return try object(content) }
        let plain = try SavedValue.plain(content)
        return try plain.withBytes { plain throws(KeyFault) in
            let value = plain.extracting(SavedValue.range(in: plain))
            if value.begins(with: "{") { return try object(value) }
            return try key(value)
        }
    }

    /// Whether a file has a private key, even one that cannot be imported.
    package static func isKey(_ file: borrowing Span<UInt8>) -> Bool {
        do {
            _ = try read(file)
            return true
        } catch {
            return error.isOfKeystore || error == .bitcoinKey
        }
    }

    /// The key.
    ///
    /// - Parameter password: called only for a keystore that fits the chain.
    /// - Throws: ``KeyFault``, or what `password` throws.
    package consuming func key(on network: Network, password: () throws -> SecretBytes) throws -> PlainKey {
        switch consume self {
        case .scalar(let secret):
            try PlainKey.requireSecp256k1(network)
            return try PlainKey(secret, on: network)
        case .keypair(let pair):
            guard network.family.curve == .ed25519 else { throw KeyFault.onlyForSolana }
            return try pair.withBytes { pair in
                let key = try PlainKey(copying: pair.extracting(first: PlainKey.secretBytes), on: network)
                let publicKey = key.address.bytes
                guard ConstantTime.equal(publicKey.span, pair.extracting(last: PlainKey.secretBytes)) else {
                    throw KeyFault.halvesDisagree
                }
                return key
            }
        case .keystore(let keystore):
            try PlainKey.requireSecp256k1(network)
            return try password().withBytes { try keystore.key(password: $0, on: network) }
        }
    }
}

// MARK: - The formats

extension WrittenKey {
    /// A keystore, or an object with a key in the clear, as `renclave wallet export --json` prints it.
    private static func object(_ text: Span<UInt8>) throws(KeyFault) -> WrittenKey {
        let keyNames = ["private_key", "privateKey"]
        var scanner = JSONScanner(fields: keyNames + Keystore.cryptoNames + ["seed_phrase", "wallet"])
        guard (try? scanner.scan(text)) != nil else { throw .brokenJSON }
        let keys = scanner.members.filter { keyNames.contains($0.name) }
        guard keys.count <= 1 else { throw .severalValues }
        if let member = keys.first {
            let value = text.extracting(member.value)
            return try key(value.extracting(SavedValue.range(in: value)))
        }
        let names = scanner.members.map(\.name)
        if names.contains("seed_phrase") { throw .phrase }
        if names.contains("wallet") { throw .sealedWallet }
        guard !names.isEmpty else { throw .unknownFormat }
        // Only now is it known to be encrypted, and may be copied to ordinary memory.
        guard let json = try? JSONValue(parsing: text.indices.map { text[$0] }) else { throw .brokenJSON }
        return .keystore(try Keystore(json))
    }

    private static func key(_ value: Span<UInt8>) throws(KeyFault) -> WrittenKey {
        guard !value.isEmpty else { throw .empty }
        if value.begins(with: "0x") || value.begins(with: "0X"), isHex(value.extracting(droppingFirst: 2)) {
            return .scalar(try scalar(value.extracting(droppingFirst: 2)))
        }
        if isHex(value) { return .scalar(try scalar(value)) }
        if SavedValue.looksLikePhrase(value) { throw .phrase }
        if value.begins(with: "[") { return .keypair(try list(value)) }
        if value.begins(with: "rw1_") || value.begins(with: "rk1_") { throw .sealedWallet }
        if value.has("\n") { throw .severalValues }
        return .keypair(try base58(value))
    }

    private static func isHex(_ text: Span<UInt8>) -> Bool {
        text.indices.allSatisfy {
            SavedText.isWhiteSpace(text[$0]) || Unicode.Scalar(text[$0]).properties.isASCIIHexDigit
        }
    }

    /// The digits may be in groups, or on several lines as `xxd -p` writes them.
    private static func scalar(_ digits: Span<UInt8>) throws(KeyFault) -> SecretBytes {
        var secret = try SecretBytes.zeros(PlainKey.secretBytes)
        if secret.withMutableBytes({ SavedHex.decode(digits, into: &$0) }) { return secret }
        let count = SavedHex.digitCount(digits)
        // Ethereum's addresses, and Tron's.
        if count == 40 || count == 42 { throw .address }
        throw count > 2 * PlainKey.secretBytes && digits.has("\n") ? .severalValues : .hexLength
    }

    /// A list of bytes in JSON, as `solana-keygen` writes it.
    private static func list(_ text: Span<UInt8>) throws(KeyFault) -> SecretBytes {
        var scanner = JSONScanner()
        guard (try? scanner.scan(text)) != nil else { throw .brokenJSON }
        var pair = try SecretBytes.zeros(keypairBytes)
        try pair.withMutableBytes { pair throws(KeyFault) in
            var place = 0
            for index in 1..<text.count - 1 where !SavedText.isWhiteSpace(text[index]) {
                if text[index] == UInt8(ascii: ",") {
                    place += 1
                    continue
                }
                let digit = Int(text[index]) - 0x30
                guard place < keypairBytes, (0...9).contains(digit),
                    let number = UInt8(exactly: 10 * Int(pair[place]) + digit)
                else { throw .keypairList }
                pair[place] = number
            }
            guard place == keypairBytes - 1 else { throw .keypairList }
        }
        return pair
    }

    /// A keypair, as wallet apps export it. Other things in base58 are told apart by their length.
    private static func base58(_ text: Span<UInt8>) throws(KeyFault) -> SecretBytes {
        let bytes = try SecretBase58.decode(text)
        switch bytes.count {
        case keypairBytes: return bytes
        // WIF without and with the mark of compression, and BIP38.
        case 37, 38, 43: throw .bitcoinKey
        // BIP32: xprv and its relatives have a zero before the key.
        case 82: throw bytes.withBytes { $0[45] == 0 } ? .bitcoinKey : .address
        // Tron's and Bitcoin's addresses, and Solana's.
        case 25, 32: throw .address
        default: throw .unknownFormat
        }
    }
}

extension KeyFault {
    fileprivate var isOfKeystore: Bool {
        switch self {
        case .keystoreVersion, .keystoreField, .keystoreAlgorithm, .tooMuchMemory, .tooMuchWork: true
        default: false
        }
    }
}
