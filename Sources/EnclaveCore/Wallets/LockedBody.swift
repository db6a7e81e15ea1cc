// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Quorum
import SecretMemory
import TextFormats

// What the enclave adds to `Contract`'s reader: secrets go from locked memory to locked memory, and keys are checked.

extension JSONBody {
    /// A secret of a body that was read with ``JSONBody/init(locked:_:_:)``.
    ///
    /// - Parameter arena: nil if the text is not in locked memory, and so must not have secrets.
    func secret(_ field: Field<Maybe<Secret>>, in text: Span<UInt8>, arena: SecretArena?) throws -> LentSecret? {
        guard let written = try place(ofSecret: field) else { return nil }
        guard let arena else { throw EnclaveError(.tooLarge) }
        let limit = field.required().form.range.upperBound
        let tooLong = RequestError.outOfRange(field.name, expected: field.form.rule)
        // An escape takes at most six bytes for each byte of text.
        guard written.range.count <= 6 * limit else { throw tooLong }
        let supply = written.range.count <= limit ? SecretSupply.arena(arena) : .guarded
        var secret = try supply.take(written.range.count)
        secret.truncate(to: secret.withMutableBytes { written.unescape(in: text, into: &$0) })
        guard secret.count <= limit else { throw tooLong }
        return LentSecret(try secret.withBytes { try SecretSupply.arena(arena).copy($0) })
    }

    /// The key to which a phrase is encrypted.
    func recipient() throws -> QuorumPublicKey {
        let bytes = try self[WalletCalls.request.recipient]
        guard let key = try? QuorumPublicKey(bytes), key.encryptionPoint != key.signingPoint else {
            throw EnclaveError(.badPublicKey, field: "recipient")
        }
        return key
    }
}

/// The approvals that come with a call. Nothing is stored: each call brings all.
struct BroughtApprovals: Sendable {
    let list: [OperationApproval]
    /// Milliseconds since 1970, UTC; present with approvals.
    let validUntil: Int64?
    /// Whether the caller has ruled out a signature without approvals.
    var areRequired = false
}

extension BroughtApprovals {
    init(_ body: JSONBody) throws {
        let keys = WalletCalls.request
        list = try body[keys.approvals]?.map(OperationApproval.init) ?? []
        validUntil = try body[keys.validUntil]
        areRequired = try body[keys.requiresApprovals] ?? false
        guard list.isEmpty || validUntil != nil else { throw RequestError.missingField(keys.validUntil.name) }
    }
}
