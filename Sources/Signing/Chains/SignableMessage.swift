// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// A message, which each family signs in its own way.
struct SignableMessage: Signable {
    /// Gives the signature's text.
    typealias Signer = @Sendable (_ message: [UInt8], ExtendedKey) throws -> String

    /// Refuses a message that this key must not sign.
    typealias Check = @Sendable (_ message: [UInt8], ExtendedKey) throws -> Void

    let intent: Intent
    let payload: [UInt8]
    let hint: String?
    private let path: DerivationPath
    private let guardian: Check
    private let signer: Signer

    /// Reads a text, or bytes as `{"hex":…}`.
    init(_ request: SigningRequest, check: @escaping Check = { _, _ in }, signer: @escaping Signer) throws {
        let node = request.content
        let isText = node.kind != .object
        payload = isText ? try node.utf8() : try node.object(["hex"]).required("hex").hex()
        hint =
            isText && Self.looksLikeBytes(payload)
            ? #"the message was signed as text; to sign it as hex-encoded bytes, send {"hex":…}"# : nil
        path = request.path
        guardian = check
        self.signer = signer
        intent = Intent(
            network: request.network, chainID: nil, path: "\(path)", payer: nil, subject: .message,
            actions: [
                .unread(
                    Unread(
                        Detail("Message", text: payload), reach: .everything,
                        why: "a signed message can authorize whatever it says"))
            ], features: [],
            order: [], details: [])
    }

    /// `personal_sign` carries bytes after `0x`. Without it, only digits as many as a hash has are unlikely to be text.
    private static func looksLikeBytes(_ text: [UInt8]) -> Bool {
        guard let bytes = Hex.decode(text.span) else { return false }
        return bytes.count >= (text.starts(with: "0x".utf8) ? 1 : 16)
    }

    func key(in keys: Keychain) throws -> ExtendedKey {
        let key = try keys.key(at: path)
        try guardian(payload, key)
        return key
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return SignedTexts(signature: try signer(payload, key))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}

/// 32 bytes that can stand for anything.
struct SignableDigest: Signable {
    let intent: Intent
    let payload: [UInt8]
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        payload = try request.content.hex(count: 32)
        path = request.path
        intent = Intent(
            network: request.network, chainID: nil, path: "\(path)", payer: nil, subject: .digest,
            actions: [
                .unread(
                    Unread(
                        Detail("Digest", "\(Hex.encode(payload))"), reach: .everything,
                        why: "a digest can be the hash of any payment"))
            ], features: [],
            order: [], details: [])
    }

    func key(in keys: Keychain) throws -> ExtendedKey { try keys.key(at: path) }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try key(in: keys)
        return SignedTexts(signature: Hex.encode(try key.sign(payload)))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}

extension SignedTexts {
    /// Whether it claims no transaction.
    var isOnlySignature: Bool { signature != nil && self == SignedTexts(signature: signature) }
}
