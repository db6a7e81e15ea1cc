// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Rules
import TextFormats

/// Why a member's tool cannot rule out that an earlier grant is still in use.
package enum GrantDoubt: Sendable {
    /// The member has signed for one, which no run shows.
    case lost(approvedAt: Int64, until: Int64)
    /// The members have changed, and the earlier ones may have given one.
    case otherMembers
}

/// Where an earlier grant is proven not to be.
package struct GrantProof: Sendable {
    package let runs: [ProvenRun]
    package let machines: [Machine]
    /// The present and former servers without such a proof.
    package let unprovenMachines: [Machine]
}

/// What only the member can tell.
package protocol GrantQuestions {
    /// Whether the member says that the members before a change never gave a grant.
    var isFirstGrant: Bool { get }

    /// Whether no enclave or machine beyond those of the proof can have a grant, now or later.
    func areOthersGone(because doubt: GrantDoubt, beyond proof: GrantProof) -> Bool

    /// What earlier grants have spent.
    ///
    /// - Parameters:
    ///   - assumed: what counts without an audit log.
    ///   - last: what the member's record says about them.
    /// - Returns: nil if the member accepts no figures.
    func loss(assuming assumed: GrantTerms.Loss, after last: LastGrant) async throws -> GrantTerms.Loss?
}

extension GrantDoubt {
    /// A sentence without a full stop.
    package var words: String {
        switch self {
        case .lost(let time, let end):
            "no running enclave reports the grant that you approved at \(Moment(milliseconds: time).text), "
                + "which is valid until \(Moment(milliseconds: end).text)"
        case .otherMembers: "the members have changed, and the previous members may have issued a grant"
        }
    }
}
