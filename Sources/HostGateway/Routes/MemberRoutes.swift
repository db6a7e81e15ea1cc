// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

/// The calls that change the members, and that spread the news of a change.
struct MemberRoutes: RouteGroup {
    let timeout: TimeAmount
    /// Tells the peers of a change. It returns when they know, or after a short time.
    var announce: (@Sendable (BootStandardRequest) async -> Void)?

    var routes: [Route] {
        [
            Route(ChangeMembers.call) { try change(ChangeMembersRequest($0.body)) },
            Route(PresentMembers.call) { _ in .ask(.members, NoFields(), within: timeout) { .manifest($0) } },
            Route(PresentMembers.tell) { received in
                .ask(.learnMembers, try BootStandardRequest(received.body), within: timeout) { .manifest($0) }
            },
        ]
    }

    /// The peers hear of the change before the members do, who may restart this enclave at once.
    private func change(_ request: ChangeMembersRequest) -> Step {
        .ask(.changeMembers, request, within: timeout) { result in
            var answer = Answer.changedMembers(result).madeWithKey
            let news = BootStandardRequest(manifestEnvelope: request.manifestEnvelope, commitments: result.commitments)
            if let announce { answer.prelude = { await announce(news) } }
            return answer
        }
    }
}

extension Answer {
    /// The shares of other members.
    static func changedMembers(_ result: ChangeMembersResult) -> Answer {
        .json(capacity: 1024 + result.commitments.json.count + 2048 * result.encryptedShares.count) { object in
            object.write(ChangeMembers.answer.manifestHash, result.manifestHash)
            object.write(ChangeMembers.answer.shares, result.encryptedShares) { $1.write(to: &$0) }
            object.write(ChangeMembers.answer.commitments, result.commitments.json)
            object.write(ChangeMembers.answer.signature, result.signature)
        }
    }
}
