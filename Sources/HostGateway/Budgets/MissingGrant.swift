// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Why no instance spends the budgets. The call goes on without them, so a rule with approvals can still permit it.
enum MissingGrant: Sendable {
    /// All instances have answered.
    case lost
    case perhapsAt(silentPeer: PeerEndpoint)
    case stored(lockedPeer: PeerEndpoint)

    /// What replaces `no_grant` if the grant may come back.
    private var delay: RequestError? {
        switch self {
        case .lost: nil
        case .perhapsAt(let peer): .grantMayBe(at: peer)
        case .stored(let peer): .grantIsStored(at: peer)
        }
    }

    private var wayOut: String {
        switch self {
        case .lost, .perhapsAt: "budgets can't be spent until members run renclave budget grant"
        case .stored(let peer): "budgets can't be spent until members run renclave unlock for \(peer)"
        }
    }

    /// Adds to a refusal what the enclave cannot know.
    func explain(_ refusal: Refusal) -> Refusal {
        guard refusal.decision?.lacksGrant == true else { return refusal }
        var explained = refusal
        if refusal.reason == Reason.approvalRequired.rawValue {
            explained.hint = [refusal.hint, wayOut].compactMap(\.self).joined(separator: "; ")
        } else if refusal.reason == Reason.noGrant.rawValue, let delay {
            explained = Refusal(delay)
            explained.decision = refusal.decision
        }
        return explained
    }
}

extension RequestError {
    static let grantMoves = RequestError(
        .busy, message: "The budget grant is being handed over from one enclave to another.",
        hint: "try again; a handover completes or expires within a minute")

    static func grantMayBe(at peer: PeerEndpoint) -> RequestError {
        RequestError(
            .busy, message: "The peer \(peer) is not responding, and it may hold the budget grant.",
            hint: """
                bring the peer back online and try again; if its enclave has stopped permanently, members must run \
                renclave budget grant
                """
        )
    }

    static func grantIsStored(at peer: PeerEndpoint) -> RequestError {
        RequestError(
            .busy, message: "The budget grant is stored on the peer \(peer), which is locked.",
            hint: """
                try again; if the peer doesn't rejoin automatically, members must run renclave unlock for it within \
                the hour
                """)
    }

    static func cannotSign(holder: PeerEndpoint) -> RequestError {
        RequestError(
            .busy, message: "The peer \(holder) holds the budget grant but can't sign right now.",
            hint: "try again; check the peer's log for the cause, such as a full disk or outdated rules")
    }
}
