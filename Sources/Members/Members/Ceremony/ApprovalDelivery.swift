// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
import Quorum
package import Session
import TextFormats

/// What became of approvals that were sent to an enclave.
package struct ApprovalDelivery: Sendable {
    /// Whether the enclave has them, or can get them from the file.
    package var isReached = false
    /// The shares for other members, if the change of members is done.
    package var split: SplitShares?

    /// The file with the approvals that the enclave has. Without a gateway, it stays as it is.
    package static func completed(
        _ quorum: QuorumFile, from address: GatewayAddress, in session: any ToolSession
    ) async -> QuorumFile {
        let completed = try? await GatewayClient.withClient(of: address, in: session) { client in
            var quorum = quorum
            try await EnclaveMeeting.begin(with: client).complete(&quorum)
            return quorum
        }
        return completed ?? quorum
    }

    /// Gives the approvals to the enclave, if it can be reached. The last one of a change makes it split the key.
    package static func deliver(
        _ quorum: QuorumFile, to address: GatewayAddress, in session: any ToolSession
    ) async -> ApprovalDelivery {
        do {
            return try await GatewayClient.withClient(of: address, in: session) { client in
                let meeting = try await EnclaveMeeting.begin(with: client)
                if let split = try await meeting.changeMembers(quorum, in: session) {
                    return ApprovalDelivery(isReached: true, split: split)
                }
                let waits = meeting.standing.phase == .waitingForQuorumShards && meeting.standing.sharesReceived == 0
                if waits, meeting.standing.manifestHash == quorum.newest.checked.hash,
                    let shares = quorum.shares(for: quorum.newest.checked)
                {
                    try await meeting.load(quorum.newest, commitments: shares.commitmentsText)
                }
                return ApprovalDelivery(isReached: true)
            }
        } catch let failure as CommandFailure where failure.cause == .gatewayRefusal(.enclaveUnavailable) {
            session.reporter.remark(
                "Note: The enclave cannot be reached, so it doesn't have the approvals yet. Once it's running, run: "
                    + "renclave status")
            return ApprovalDelivery(isReached: true)
        } catch let failure as CommandFailure where failure.isGatewayRefusal {
            session.reporter.failure(failure, of: "The enclave refused the approvals")
            return ApprovalDelivery(isReached: true)
        } catch {
            return ApprovalDelivery()
        }
    }
}
