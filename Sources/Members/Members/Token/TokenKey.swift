// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
import SecretMemory
package import Session

/// A member's key on a hardware token: two P-256 keys, one that signs and one that decrypts.
package struct TokenKey: Sendable {
    /// Where the key is.
    package let file: TokenKeyFile
    private let session: any ToolSession

    /// Checks the PIN and that the token has the key, so that a command fails before it does anything.
    init(_ file: TokenKeyFile, in session: any ToolSession) throws(CommandFailure) {
        self.file = file
        self.session = session
        let found = try withLogin { (token) throws(CommandFailure) in try token.publicKey(file.ids) }
        guard found == file.publicKey else {
            throw .failed(
                """
                The keys \(file.ids) on the token \(file.token) have been replaced, and no longer match your key. \
                If you have no other copy of your key, the other members must replace it with renclave ceremony \
                members.
                """)
        }
    }

    /// Signs the SHA-256 of a message. Verifiers accept both s and n − s.
    func sign(_ message: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let signature = try withLogin { (token) throws(CommandFailure) in
            try token.sign(digest: SHA256.digest(message), with: file.ids.signing)
        }
        guard (try? file.publicKey.verify(signature, of: message)) != nil else {
            throw .failed(
                "The token \(file.token) produced a signature that doesn't match your public key.",
                hint: "Check that the right token is connected, and that its keys haven't been replaced.")
        }
        return signature
    }

    /// Decrypts an envelope. The token sees only a point that is on the curve.
    func open(
        _ envelope: [UInt8], explaining explain: (QuorumError) -> CommandFailure
    ) throws(CommandFailure) -> SecretBytes {
        let sender: [UInt8]
        do { sender = try Envelope.sender(of: envelope) } catch { throw explain(error) }
        var shared: SecretBytes
        do { shared = try SecretBytes(guardedCount: P256.scalarBytes) } catch { throw explain(.memory(error)) }
        try withLogin { (token) throws(CommandFailure) in
            try token.agree(with: sender, by: file.ids.encryption, into: &shared)
        }
        do {
            return try shared.withBytes { (shared) throws(QuorumError) in
                try Envelope.open(envelope, shared: shared, receiver: file.publicKey.encryptionPoint, memory: .guarded)
            }
        } catch {
            throw explain(error)
        }
    }

    private func withLogin<Value: Sendable>(
        _ operation: (TokenSession) throws(CommandFailure) -> Value
    ) throws(CommandFailure) -> Value {
        try HardwareTokens.withLogin(to: file.token, module: file.module, in: session, operation)
    }
}

// MARK: A new member's key

extension TokenKey {
    /// Yubico's module takes the first byte of an ID for a slot, whose key it would replace. No slot has this one.
    private static let idPrefix = Array("renclave".utf8)
    private static let randomIDBytes = 8

    /// Creates a key on a token, or takes one that is there, and tests that it signs and decrypts.
    ///
    /// - Parameters:
    ///   - choice: the token's label or serial number; nil if only one is plugged in.
    ///   - existing: nil to create keys, which get the label.
    package static func enroll(
        module: String, token choice: String?, existing: TokenKeyIDs?, label: String, in session: any ToolSession
    ) throws(CommandFailure) -> TokenKeyFile {
        let name = try choose(choice, among: HardwareTokens.names(module: module, in: session))
        let file = try HardwareTokens.withLogin(to: name, module: module, writes: existing == nil, in: session) {
            (token) throws(CommandFailure) in
            let ids = if let existing { existing } else { try generate(on: token, label: label) }
            return TokenKeyFile(module: module, token: name, ids: ids, publicKey: try token.publicKey(ids))
        }
        let key = try TokenKey(file, in: session)
        let probe = Array("renclave/token-test/v1".utf8)
        _ = try key.sign(probe)
        let envelope = try CommandFailure.making("token test message") { () throws(QuorumError) in
            try Envelope.seal(probe.span, to: file.publicKey, entropy: EntropySource(), memory: .guarded)
        }
        _ = try key.open(envelope) { _ in
            .failed(
                "The token \(name) couldn't decrypt a test message that was encrypted to its key.",
                hint: "Check that the token meets the requirements in docs/guides/hardware-tokens.md.")
        }
        return file
    }

    private static func generate(on token: TokenSession, label: String) throws(CommandFailure) -> TokenKeyIDs {
        let ids = try CommandFailure.making("key") { () throws(QuorumError) in
            let entropy = EntropySource()
            return TokenKeyIDs(
                signing: try idPrefix + entropy.published(randomIDBytes),
                encryption: try idPrefix + entropy.published(randomIDBytes))
        }
        try token.generate(ids, label: label)
        return ids
    }

    private static func choose(_ choice: String?, among names: [TokenName]) throws(CommandFailure) -> TokenName {
        guard !names.isEmpty else {
            throw .failed(
                "The PKCS#11 module didn't find a hardware token.", hint: "Plug it in, and run the command again.")
        }
        let fitting = names.filter { choice == nil || $0.label == choice || $0.serial == choice }
        guard let name = fitting.first, fitting.count == 1 else {
            throw .failed(
                fitting.isEmpty ? "No token has this label or serial number." : "Several tokens are plugged in.",
                hint: "Select one with --pkcs11-token: \(names.map(\.description).joined(separator: ", ")).")
        }
        return name
    }
}
