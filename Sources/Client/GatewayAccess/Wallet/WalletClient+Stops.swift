// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
package import Networks
import Protocol
package import Wallets

/// What has become of stops that a gateway has accepted.
package enum StopOutcome: Equatable, Sendable {
    /// Their entries are on the gateway's disk. A request with a claim gets its next position.
    case logged(position: String?)
    /// The gateway keeps no audit log, so the journal alone decides.
    case noAuditLog
}

extension WalletClient {
    /// Records stops of payments from one address. Sending them again is safe.
    ///
    /// - Parameters:
    ///   - stops: one of the pages that ``StopCall/safeBytes`` gives.
    ///   - chainID: in decimal digits for an EVM chain, and otherwise nil.
    ///   - path: nil for an imported key.
    /// - Returns: also a refusal. Otherwise, ``Exchange/stopOutcome`` has the result.
    package func record(
        _ stops: [PaymentStop], from source: WalletSource, on chain: Network, chainID: String?,
        at path: DerivationPath?,
        claim: LogClaim?
    ) async throws -> Exchange {
        var object = JSONObject(capacity: 2048 + 128 * stops.count)
        source.write(to: &object)
        object.write(WalletCalls.request.chain, chain)
        object.write(StopCall.chainID, chainID)
        object.write(WalletCalls.request.path, path?.description)
        object.write(StopCall.stops, stops) { $1.write(to: &$0) }
        return try await send(.stop, object.finished(), claim: claim)
    }
}

extension WalletClient.Exchange {
    /// What a response of `POST /stops` claims; throws if the call was refused.
    package var stopOutcome: StopOutcome {
        get throws {
            guard try self[RulesCalls.receipt] != nil else { return .noAuditLog }
            return .logged(position: try self[WalletCalls.answer.position])
        }
    }
}
