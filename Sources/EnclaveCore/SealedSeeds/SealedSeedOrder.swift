// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import SecretMemory
import TextFormats

/// A request for an encrypted phrase.
struct SealedSeedOrder: Sendable {
    /// What a derived phrase is made from, besides the quorum key.
    struct Origin: Equatable, Sendable {
        let type: String
        let data: String
    }

    /// A member's approval of the export.
    struct Approval: Equatable, Sendable {
        let memberAlias: String
        /// 64 bytes.
        let signature: [UInt8]
    }

    let strength: SeedStrength
    /// The language, if one was requested.
    let language: SeedLanguage?
    let passphrase: LentSecret?
    /// Absent for a random phrase.
    let origin: Origin?
    let recipient: QuorumPublicKey
    let approvals: [Approval]
    /// Milliseconds since 1970, UTC; present with approvals.
    let validUntil: Int64?
    /// SHA-256 of the client's JSON, which the proof covers.
    let digest: [UInt8]
}

extension SealedSeedOrder {
    private static let fields = [
        "strength", "passphrase", "language", "seed_type", "seed_data", "recipient", "approvals", "valid_until_ms",
    ]

    /// Reads the client's JSON.
    ///
    /// - Parameter arena: receives the passphrase.
    /// - Throws: ``EnclaveError/Reason/badBody``, ``EnclaveError/Reason/badPublicKey``,
    ///   ``EnclaveError/Reason/outOfSecureMemory``.
    init(_ text: Span<UInt8>, arena: SecretArena) throws(EnclaveError) {
        let body = try ClientBody(text, fields: Self.fields)
        strength = try body.strength(in: text)
        language = try body.language(in: text)
        origin = try body.origin(in: text)
        recipient = try body.recipient(in: text)
        validUntil = try body.number("valid_until_ms", in: text)
        approvals = try Self.approvals(of: body, in: text)
        guard approvals.isEmpty || validUntil != nil else { throw EnclaveError(.badBody, field: "valid_until_ms") }
        guard validUntil == nil || origin != nil else { throw EnclaveError(.badBody, field: "seed_type") }
        guard validUntil ?? 0 >= 0 else { throw EnclaveError(.badBody, field: "valid_until_ms") }
        digest = SHA256.digest(text)
        passphrase = try body.secret("passphrase", atMost: Limits.passphraseBytes, in: text, arena: arena)
    }

    static func approvals(of body: ClientBody, in text: Span<UInt8>) throws(EnclaveError) -> [Approval] {
        guard let list = try body.value("approvals", .array) else { return [] }
        var walker = JSONWalker(in: list.range)
        var approvals: [Approval] = []
        while let element = walker.nextElement(text) {
            guard element.kind == .object, approvals.count < Limits.members,
                let approval = approval(element, in: text)
            else { throw EnclaveError(.badBody, field: "approvals") }
            approvals.append(approval)
        }
        guard !approvals.isEmpty else { throw EnclaveError(.badBody, field: "approvals") }
        return approvals
    }

    /// - Returns: nil if a field is missing, unknown or invalid.
    private static func approval(_ object: JSONWalker.Value, in text: Span<UInt8>) -> Approval? {
        var (alias, signature): (String?, [UInt8]?) = (nil, nil)
        var walker = JSONWalker(in: object.range)
        while let (key, value) = walker.nextMember(text) {
            if key.equals("member_alias", in: text), value.kind == .string {
                alias = JSONText(string: value.range).string(in: text)
            } else if key.equals("signature", in: text) {
                signature = value.bytes(64, in: text)
            } else {
                return nil
            }
        }
        guard let alias, let signature, Limits.aliasBytes.contains(alias.utf8.count) else { return nil }
        return Approval(memberAlias: alias, signature: signature)
    }
}
