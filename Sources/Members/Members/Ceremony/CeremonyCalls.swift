// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
package import GatewayAccess
import Protocol
import Quorum
package import Session
import TextFormats

// The steps of a ceremony at a gateway. The commands with a quorum file, and those with separate files, all take these.
extension GatewayClient {
    /// Lets an empty enclave create a quorum key. It does so only once, so the answer is returned unchecked, to be
    /// saved.
    ///
    /// - Parameter request: JSON.
    package func createKey(_ request: [UInt8]) async throws(CommandFailure) -> GatewayAnswer {
        let answer = try await call(GenesisBoot.call, request)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        return answer
    }

    /// Sends shares to an enclave that waits for them. ``ShareInjection`` checks the answer.
    package func inject(
        _ shares: [OfferedShare], namespace: String, nonce: UInt32
    ) async throws(CommandFailure) -> GatewayAnswer {
        try await call(
            InjectShares.call, SharesBody(namespaceName: namespace, namespaceNonce: nonce, shares: shares).json)
    }
}
