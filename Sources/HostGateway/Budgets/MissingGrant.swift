// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Why no instance spends the budgets. The call goes on without them, so a rule with approvals can still permit it.
enum MissingGrant: Sendable {
    /// All instances have answered.
    case lost
    case perhapsAt(silentPeer: PeerEndpoint)

    /// Adds to a refusal what the enclave cannot know.
    func explain(_ refusal: Refusal) -> Refusal {
        guard refusal.decision?.lacksGrant == true else { return refusal }
        var explained = refusal
        if refusal.reason == Reason.approvalRequired.rawValue {
            let wayOut = "the budgets pay nothing until members run renclave budget grant"
            explained.hint = [refusal.hint, wayOut].compactMap(\.self).joined(separator: "; ")
        } else if refusal.reason == Reason.noGrant.rawValue, case .perhapsAt(let peer) = self {
            explained = Refusal(RequestError.grantMayBe(at: peer))
            explained.decision = refusal.decision
        }
        return explained
    }
}

extension RequestError {
    static let grantMoves = RequestError(
        .busy, message: "The grant for the budgets is on its way between two enclaves.",
        hint: "try again; a handover arrives or lapses within a minute")

    static func grantMayBe(at peer: PeerEndpoint) -> RequestError {
        RequestError(
            .busy, message: "The peer \(peer) does not answer, and may hold the grant for the budgets.",
            hint: "bring it back, and try again; if its enclave has stopped for good, members run renclave budget grant"
        )
    }

    static func cannotSign(holder: PeerEndpoint) -> RequestError {
        RequestError(
            .busy, message: "The peer \(holder) holds the grant for the budgets, and cannot sign now.",
            hint: "try again; its log has the cause, such as a full disk or older rules")
    }
}
