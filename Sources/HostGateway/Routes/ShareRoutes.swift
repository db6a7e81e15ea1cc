// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPTypes
import NIOCore
import Protocol

/// `POST /enclave/inject-shares`.
struct ShareRoutes: RouteGroup {
    let timeout: TimeAmount

    var routes: [Route] {
        [
            Route(InjectShares.call) { received in
                let body = try SharesBody(received.body)
                return .ask(.injectShares, body.request, secrets: body.secrets, within: timeout) { try .shares($0) }
            }
        ]
    }
}

extension Answer {
    /// The result for the shares of a call: an answer if at least one was accepted, or if the enclave already holds the
    /// key.
    ///
    /// - Throws: ``Refusal`` if none was accepted, or if the shares give another key; ``EnclaveCallError`` for a result
    ///   without shares.
    static func shares(_ result: InjectSharesResult) throws -> Answer {
        if result.isOtherKey { throw Refusal(otherKey: result) }
        let isLate = result.judgements.isEmpty && result.quorumPublicKey != nil
        guard isLate || result.judgements.contains(where: { $0.flaw == nil }) else {
            guard let refusal = Refusal(noShareTaken: result) else { throw EnclaveCallError.wrongAnswer }
            throw refusal
        }
        return .json(capacity: 1024 + 128 * result.judgements.count) { object in
            let keys = InjectShares.answer
            object.write(keys.isWhole, result.quorumPublicKey != nil)
            object.write(keys.state, result.phase)
            object.write(keys.quorumKey, result.quorumPublicKey)
            object.write(keys.received, result.sharesReceived)
            object.write(keys.threshold, result.threshold)
            object.write(keys.shares, result.judgements) { $1.write(to: &$0) }
            let late = "the key is already loaded, so the shares in this request were not needed and were not checked"
            object.write(keys.hint, isLate ? late : result.hint)
        }
    }
}

extension InjectSharesResult.Judgement {
    /// The result for one share.
    func write(to object: inout JSONObject) {
        let keys = InjectShares.Judgement.keys
        object.write(keys.memberAlias, memberAlias)
        object.write(keys.isAccepted, flaw == nil)
        object.write(keys.reason, flaw)
    }
}

extension Refusal {
    /// The shares do not give the key that the manifest names.
    fileprivate init(otherKey result: InjectSharesResult) {
        self.init(
            .unprocessableContent, "key_mismatch",
            "The shares don't reconstruct the quorum key in the manifest, so at least one of them is wrong. "
                + "All members must send their shares again.")
        state = result.phase
        shares = result.judgements.map { .init(memberAlias: $0.memberAlias, flaw: $0.flaw ?? .keyMismatch) }
        hint = #"to detect a wrong share immediately, send "share_commitments" with POST /enclave/boot-standard"#
    }

    /// No share of the call was accepted. The reason is that of the first share.
    fileprivate init?(noShareTaken result: InjectSharesResult) {
        guard let first = result.judgements.first, let flaw = first.flaw else { return nil }
        self.init(.unprocessableContent, flaw.rawValue, flaw.sentence(first.memberAlias, place: 0))
        shares = result.judgements
        hint = result.hint
    }
}

extension InjectSharesResult {
    /// What to do about shares that were not accepted.
    fileprivate var hint: String? {
        let flaws = judgements.compactMap(\.flaw)
        if flaws.contains(.shareStillEncrypted) {
            return "the member must first decrypt the share with: renclave share decrypt --key KEYFILE --genesis "
                + "GENESIS.json --alias NAME --json"
        }
        if flaws.contains(.sealedShareRequired) || flaws.contains(.approvalRequired) {
            return "the member must seal the share to this enclave and approve it with: renclave share seal"
        }
        guard quorumPublicKey == nil, flaws.contains(.badApproval) || flaws.contains(.badShare) else { return nil }
        return "if the enclave has restarted since the share was sealed, seal it again with: renclave share seal"
    }
}

extension InjectSharesResult.Flaw {
    /// - Parameters:
    ///   - alias: repeated only if the share set has it.
    ///   - place: the position of the share in the call.
    fileprivate func sentence(_ alias: String, place: Int) -> String {
        switch self {
        case .unknownMember: "The share set has no member with the alias in \"shares[\(place)]\"."
        case .badShare: "The share for \"\(alias)\" is not the one that was issued to this member."
        case .shareStillEncrypted: "The share for \"\(alias)\" is still encrypted to the member's key."
        case .sealedShareRequired: "The share for \"\(alias)\" is not sealed, but this enclave requires sealed shares."
        case .approvalRequired: "The share for \"\(alias)\" was sent without the member's approval."
        case .badApproval: "The approval sent with the share for \"\(alias)\" is invalid."
        case .keyMismatch:
            "The share for \"\(alias)\" and the other shares don't reconstruct the quorum key in the manifest."
        }
    }
}
