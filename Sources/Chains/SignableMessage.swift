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

    let intent: Intent
    let payload: [UInt8]
    let hint: String?
    private let path: DerivationPath
    private let signer: Signer

    /// Reads a text, or bytes as `{"hex":…}`.
    init(_ request: SigningRequest, signer: @escaping Signer) throws {
        let node = request.content
        let isText = node.kind != .object
        payload = isText ? try node.utf8() : try node.object(["hex"]).required("hex").hex()
        hint =
            isText && Self.looksLikeBytes(payload)
            ? "the message was signed as text; to sign the bytes that its digits stand for, send {\"hex\":…}" : nil
        path = request.path
        self.signer = signer
        intent = Intent(
            network: request.network, chainID: nil, path: "\(path)", subject: .message,
            actions: [.unread(Detail("Message", text: payload), why: "a message can authorize anything that it says")],
            order: [], details: [])
    }

    /// `personal_sign` carries bytes after `0x`. Without it, only digits as many as a hash has are unlikely to be text.
    private static func looksLikeBytes(_ text: [UInt8]) -> Bool {
        guard let bytes = Hex.decode(text.span) else { return false }
        return bytes.count >= (text.starts(with: "0x".utf8) ? 1 : 16)
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        let key = try keys.key(at: path)
        return Signed(by: key, SignedTexts(signature: try signer(payload, key)))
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
            network: request.network, chainID: nil, path: "\(path)", subject: .digest,
            actions: [.unread(Detail("Digest", "\(Hex.encode(payload))"), why: "a digest can stand for any payment")],
            order: [], details: [])
    }

    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        let key = try keys.key(at: path)
        return Signed(by: key, SignedTexts(signature: Hex.encode(try key.sign(payload))))
    }

    func isAnswered(by answer: SignedTexts) -> Bool { answer.isOnlySignature }
}

extension SignedTexts {
    /// Whether it claims no transaction.
    var isOnlySignature: Bool { signature != nil && self == SignedTexts(signature: signature) }
}
