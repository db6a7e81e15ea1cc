// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Quorum

/// The keys of the attested runs in the logs, which have signed the stored proofs of addresses.
package struct LiveKeys: Sendable {
    private var keys: [QuorumPublicKey]

    /// - Parameter keys: the oldest first.
    package init(_ keys: [QuorumPublicKey]) { self.keys = keys }

    mutating func haveSigned(_ proof: AddressProof) -> Bool {
        guard let place = keys.lastIndex(where: proof.isSigned) else { return false }
        // Few runs have signed all the proofs, so the next search starts with this key.
        keys.append(keys.remove(at: place))
        return true
    }
}
