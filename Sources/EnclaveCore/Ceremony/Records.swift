// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import TextFormats

extension QuorumMember {
    /// Reads the member from a message.
    init(_ record: MemberRecord) {
        self.init(alias: record.alias, publicKey: record.publicKey)
    }

    /// Whether the alias can be shown on one line, without characters that hide, move or reorder others.
    var hasAlias: Bool {
        Limits.aliasBytes.contains(alias.utf8.count) && alias.unicodeScalars.allSatisfy(\.isVisible)
    }
}

extension MemberRecord {
    /// Prepares a member for a message.
    init(_ member: QuorumMember) {
        self.init(alias: member.alias, publicKey: member.publicKey)
    }
}

extension InjectSharesRequest {
    /// The namespace of the shares.
    var namespace: EnclaveInfo.Namespace { .init(name: namespaceName, nonce: namespaceNonce) }
}

extension CommitmentsText {
    /// Prepares commitments for a message.
    init(_ commitments: ShareCommitments) {
        self.init(json: commitments.json.compact())
    }

    /// Reads the commitments from a message, without checking them.
    ///
    /// - Throws: ``EnclaveError/Code/badCommitments`` for a field that cannot be read.
    func decoded() throws(EnclaveError) -> ShareCommitments {
        do {
            return try ShareCommitments.decode(json)
        } catch {
            throw EnclaveError(.badCommitments, inside: "share_commitments", path: error.path)
        }
    }
}
