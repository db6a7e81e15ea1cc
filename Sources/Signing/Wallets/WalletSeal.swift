// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
package import Protocol
package import Quorum
package import SecretMemory
import TextFormats

/// Encrypts wallets for their owners to keep. Every enclave with the same quorum key and namespace opens them.
/// `docs/internals/formats.md` has the bytes, which must never change.
package struct WalletSeal: Sendable {
    /// What a sealed wallet holds besides its entropy.
    package struct Facts: Equatable, Sendable {
        package let language: SeedLanguage
        /// Milliseconds since 1970, UTC.
        package let createdAt: UInt64
        package let label: String

        package init(language: SeedLanguage, createdAt: UInt64, label: String) {
            self.language = language
            self.createdAt = createdAt
            self.label = label
        }
    }

    /// What keeps one kind of sealed text from opening as another.
    struct Form: Sendable {
        let mark: String
        let purpose: [UInt8]
        let derivationSalt: [UInt8]
    }

    /// Random bytes that each wallet needs.
    package static let saltBytes = 16
    /// The start of the text, with the version of the format.
    package static let mark = "rw1_"
    private static let formOfPhrase = Form(
        mark: mark, purpose: Array("renclave/wallet/v1\0".utf8), derivationSalt: Array("renclave_wallet_v1".utf8))

    private let quorumKey: QuorumKeyPair
    private let namespaceName: String

    package init(_ quorumKey: QuorumKeyPair, namespaceName: String) {
        self.quorumKey = quorumKey
        self.namespaceName = namespaceName
    }

    /// The text of a sealed wallet. A salt must never be used twice.
    package func seal(
        _ entropy: borrowing Span<UInt8>, _ facts: Facts, salt: [UInt8], memory: SecretSupply
    ) throws -> String {
        var writer = BorshWriter()
        writer.bytes([UInt8](repeating: 0, count: entropy.count))
        writer.u8(UInt8(SeedLanguage.allCases.firstIndex(of: facts.language) ?? 0))
        writer.u64(facts.createdAt)
        writer.string(facts.label)
        let frame = writer.bytes
        var plain = try memory.take(frame.count)
        plain.withMutableBytes { plain in
            plain.copy(frame.span, at: 0)
            plain.copy(entropy, at: 4)
        }
        return try encrypt(plain, as: Self.formOfPhrase, salt: salt, memory)
    }

    /// Opens a sealed wallet, and lends its entropy.
    ///
    /// - Throws: ``RequestError`` if the text was changed, or sealed with another key.
    package func open<Result>(
        _ text: String, field: String = "wallet", memory: SecretSupply,
        _ body: (_ entropy: borrowing Span<UInt8>, Facts) throws -> Result
    ) throws -> Result {
        let plain = try decrypt(text, as: Self.formOfPhrase, field: field, memory)
        return try plain.withBytes { plain in
            guard let (count, facts) = Self.read(plain) else { throw Self.refusal(field) }
            return try body(plain.extracting(4..<4 + count), facts)
        }
    }

    /// The length of the entropy, and what follows it.
    static func read(_ plain: borrowing Span<UInt8>) -> (entropyBytes: Int, Facts)? {
        guard plain.count > 4, SeedStrength(rawValue: 8 * UInt16(plain[0])) != nil else { return nil }
        let count = Int(plain[0])
        var rest: [UInt8] = []
        for index in plain.indices where !(4..<4 + count).contains(index) { rest.append(plain[index]) }
        // The entropy's length in four bytes, the language, the time in eight, and the label after its length in four.
        let labelStart = 17
        guard rest.count >= labelStart, rest.count - labelStart <= Limits.walletLabelBytes else { return nil }
        func number(_ range: Range<Int>) -> UInt64 { rest[range].reversed().reduce(0) { $0 << 8 | UInt64($1) } }
        let language = Int(rest[4])
        guard number(0..<4) == count, number(13..<labelStart) == rest.count - labelStart,
            language < SeedLanguage.allCases.count, let label = String(validating: rest[labelStart...], as: UTF8.self)
        else { return nil }
        return (count, Facts(language: SeedLanguage.allCases[language], createdAt: number(5..<13), label: label))
    }

    // MARK: For phrases and keys

    static func refusal(_ field: String) -> RequestError {
        RequestError(
            .badWallet, field, "has been modified or truncated, or belongs to a different quorum key",
            hint: "send the complete string from POST /wallets, which starts with \(mark)")
    }

    func encrypt(_ plain: borrowing SecretBytes, as form: Form, salt: [UInt8], _ memory: SecretSupply) throws -> String
    {
        let sealed = try withKey(form, salt, memory) { key, nonce in
            try plain.withBytes { try AES256GCM.seal($0, key: key, nonce: nonce, authenticating: form.purpose) }
        }
        return form.mark + Base64.encodeForURL(salt + sealed)
    }

    func decrypt(_ text: String, as form: Form, field: String, _ memory: SecretSupply) throws -> SecretBytes {
        let digits = Array(text.utf8.dropFirst(form.mark.utf8.count).prefix(256))
        let overhead = Self.saltBytes + AES256GCM.tagBytes
        guard let bytes = Base64.decode(digits.span), bytes.count > overhead,
            text == form.mark + Base64.encodeForURL(bytes)
        else { throw Self.refusal(field) }
        let sealed = Array(bytes.dropFirst(Self.saltBytes))
        var plain = try memory.take(bytes.count - overhead)
        let isOpen = try withKey(form, Array(bytes.prefix(Self.saltBytes)), memory) { key, nonce in
            try plain.withMutableBytes {
                try AES256GCM.open(sealed, key: key, nonce: nonce, authenticating: form.purpose, into: &$0)
            }
        }
        guard isOpen else { throw Self.refusal(field) }
        return plain
    }

    private func withKey<Result>(
        _ form: Form, _ salt: [UInt8], _ memory: SecretSupply,
        _ body: (borrowing Span<UInt8>, _ nonce: [UInt8]) throws -> Result
    ) throws -> Result {
        var info = BorshWriter()
        info.string(namespaceName)
        info.fixed(salt)
        var derived = try memory.take(AES256GCM.keyBytes + AES256GCM.nonceBytes)
        quorumKey.withSeed { seed in
            derived.withMutableBytes {
                HKDFSHA512.derive(salt: form.derivationSalt, secret: seed, info: info.bytes, into: &$0)
            }
        }
        return try derived.withBytes { derived in
            let nonce = (AES256GCM.keyBytes..<derived.count).map { derived[$0] }
            return try body(derived.extracting(first: AES256GCM.keyBytes), nonce)
        }
    }
}
