// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
package import Protocol
package import Quorum
package import Session

/// A genesis request in a file: a member's own copy, or a new one.
extension GenesisBootRequest {
    /// Reads a request as strictly as a gateway does, because a misspelt field would not be compared.
    ///
    /// - Throws: ``CommandFailure`` with the wrong field, or the place in the file.
    package init(reading bytes: [UInt8]) throws(CommandFailure) {
        do {
            self = try GenesisBody(bytes).request
        } catch {
            throw .failed("This is not a valid genesis request. \(error.message)", hint: error.hint)
        }
    }

    /// Creates a request in which both sets are the same, for a trial.
    package init(
        namespaceName: String, namespaceNonce: UInt32, set: MemberSet, pivotHash: [UInt8]?,
        recoveryKey: QuorumPublicKey?
    ) {
        let members = set.members.map { MemberRecord(alias: $0.alias, publicKey: $0.publicKey) }
        self.init(
            namespaceName: namespaceName, namespaceNonce: namespaceNonce, manifestMembers: members,
            manifestThreshold: set.threshold, shareMembers: members, shareThreshold: set.threshold,
            pivotHash: pivotHash, pivotArguments: [], recoveryKey: recoveryKey?.bytes, nonce: nil)
    }

    /// The members who approve manifests.
    package var manifestSet: MemberSet { Self.set(manifestMembers, manifestThreshold) }

    /// The members who get shares; a member's position, from 1, is the share's x.
    package var shareSet: MemberSet { Self.set(shareMembers, shareThreshold) }

    /// Whether the request names an application.
    var namesPivot: Bool { pivotHash?.contains { $0 != 0 } ?? false }

    private static func set(_ members: [MemberRecord], _ threshold: UInt32) -> MemberSet {
        MemberSet(
            threshold: threshold, members: members.map { QuorumMember(alias: $0.alias, publicKey: $0.publicKey) })
    }
}
