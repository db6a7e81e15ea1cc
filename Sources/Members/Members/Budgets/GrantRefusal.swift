// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess

/// Why a member approves no grant.
enum GrantRefusal: Sendable {
    /// Runs hold different grants.
    case rivals
    case stored(GrantOnServer)
    /// A run holds a grant, and the member has approved one that may have replaced it.
    case replaced
    /// A run holds a grant, and another could still take the member's approval of a new one.
    case pending
    /// This run expects a handover.
    case moving(to: ProvenRun)
    /// Each of these runs could come to hold a grant.
    case split([ProvenRun])
    case unreached
    /// Another run would get the grant, and the enclave that the member is unlocking has given no proof.
    case waitingUnproven
    /// The member has not confirmed that the other enclaves are gone.
    case unconfirmed(GrantDoubt)
    /// The line or file from another member is older than the member's last grant, or than its end.
    case staleEvidence
    case noFigures
    /// An earlier proof no longer holds, for this reason.
    case changed(String)
    /// The answers do not cover the enclaves of the latest proof.
    case unsteady

    /// Completes "You approve no grant: …".
    var words: String {
        switch self {
        case .rivals: "more than one enclave holds a grant. For details, run: renclave budget show"
        case .stored(let keeper): keeper.words
        case .replaced:
            "an enclave still holds a grant that you have replaced. Stop its machine. \(GrantOnServer.erasing)"
        case .pending:
            "you approved a different grant in the last seven days, which an enclave could still accept. Ask "
                + "other members to renew this one"
        case .moving(let run):
            "a grant may be in the middle of a handover to another enclave (\(run.words)). Try again in a minute"
        case .split(let runs):
            "more than one enclave has an expired grant or your approval: "
                + "\(runs.map(\.words).joined(separator: "; ")). Kill all but one, and try again. "
                + "\(GrantOnServer.erasing)"
        case .unreached: "no enclave that has the key could be reached"
        case .waitingUnproven:
            "the grant would go to a different enclave, and the enclave that you are unlocking can't prove yet "
                + "that it has no grant. Once that enclave has the key, run: renclave budget grant"
        case .unconfirmed(let doubt): doubt.words
        case .staleEvidence:
            """
            the information that another member sent you predates your last grant or its expiry. Ask them to send \
            it again
            """
        case .noFigures: "you haven't accepted any figures for the amount already spent"
        case .changed(let change): "\(change). Run the command again"
        case .unsteady: "the enclaves changed while the command was running. Run the command again"
        }
    }
}
