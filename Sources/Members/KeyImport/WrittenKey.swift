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
    /// 32 bytes, from base58 or a list: a secret seed of Solana, or an address.
    case seed(SecretBytes)
    /// Solana's 64 bytes: the seed, then the public key.
    case keypair(SecretBytes)
    case keystore(Keystore)

    private static let keypairBytes = 2 * PlainKey.secretBytes

    /// Reads a file. It does none of a keystore's costly work.
    package static func read(_ file: borrowing Span<UInt8>) throws(KeyFault) -> WrittenKey {
        guard (try? SavedText.content(of: file)) != nil else { throw .notUTF8 }
        let content = file.extracting(SavedText.trimmed(file))
        if content.begins(with: "{") { return try object(content) }
        if let element = try onlyObject(inList: content) { return try object(content.extracting(element)) }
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
    /// - Parameters:
    ///   - isSecretSeed: whether the user has confirmed that 32 bytes for Solana are a secret seed.
    ///   - password: called only for a keystore that fits the chain.
    /// - Throws: ``KeyFault``, or what `password` throws.
    package consuming func key(
        on network: Network, isSecretSeed: Bool = false, password: () throws -> SecretBytes
    ) throws -> PlainKey {
        switch consume self {
        case .scalar(let secret):
            guard network.family.curve == .secp256k1 || isSecretSeed else { throw KeyFault.mayBeSecretSeed }
            return try PlainKey(secret, on: network)
        case .seed(let secret):
            guard network.family.curve == .ed25519 else { throw KeyFault.address }
            guard isSecretSeed else { throw KeyFault.mayBeSecretSeed }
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
    /// Where the object is in a list such as `cast wallet new --json` prints; nil unless it is a list of objects.
    private static func onlyObject(inList text: Span<UInt8>) throws(KeyFault) -> Range<Int>? {
        guard text.begins(with: "["), text.count > 2 else { return nil }
        let inner = SavedText.trimmed(1..<text.count - 1, of: text)
        guard text.extracting(inner).begins(with: "{") else { return nil }
        var (ofList, ofElement) = (JSONScanner(), JSONScanner())
        guard (try? ofList.scan(text)) != nil else { throw .brokenJSON }
        guard (try? ofElement.scan(text.extracting(inner))) != nil else { throw .severalValues }
        return inner
    }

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
        if value.begins(with: "[") { return try list(value) }
        if value.begins(with: "rw1_") || value.begins(with: "rk1_") { throw .sealedWallet }
        if value.has("\n") { throw .severalValues }
        return try base58(value)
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
        // Java's BigInteger puts a zero byte before a number whose highest bit is set.
        if count == 2 * PlainKey.secretBytes + 2, digits.begins(with: "00") {
            return try scalar(digits.extracting(droppingFirst: 2))
        }
        // Ethereum's addresses, and Tron's.
        if count == 40 || count == 42 { throw .address }
        throw count > 2 * PlainKey.secretBytes && digits.has("\n") ? .severalValues : .hexLength
    }

    /// A list of bytes in JSON, as `solana-keygen` writes it.
    private static func list(_ text: Span<UInt8>) throws(KeyFault) -> WrittenKey {
        var scanner = JSONScanner()
        guard (try? scanner.scan(text)) != nil else { throw .brokenJSON }
        var pair = try SecretBytes.zeros(keypairBytes)
        let count = try pair.withMutableBytes { pair throws(KeyFault) -> Int in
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
            return place + 1
        }
        if count == keypairBytes { return .keypair(pair) }
        guard count == PlainKey.secretBytes else { throw .keypairList }
        pair.truncate(to: count)
        return .seed(pair)
    }

    /// A keypair, as wallet apps export it. Other things in base58 are told apart by their length.
    private static func base58(_ text: Span<UInt8>) throws(KeyFault) -> WrittenKey {
        let bytes = try SecretBase58.decode(text)
        switch bytes.count {
        case keypairBytes: return .keypair(bytes)
        case PlainKey.secretBytes: return .seed(bytes)
        // WIF without and with the mark of compression, and BIP38.
        case 37, 38, 43: throw .bitcoinKey
        // BIP32: xprv and its relatives have a zero before the key.
        case 82: throw bytes.withBytes { $0[45] == 0 } ? .bitcoinKey : .address
        // Tron's and Bitcoin's addresses.
        case 25: throw .address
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
