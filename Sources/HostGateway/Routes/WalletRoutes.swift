// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import TextFormats
import Contract
import NIOCore
import Protocol

/// The calls for wallets, their rules and their audit log. Their bodies go to the enclave as they came, so that it does
/// what the client wrote.
struct WalletRoutes: RouteGroup {
    let timeout: TimeAmount
    let services: WalletServices
    let freezeRoutes: FreezeRoutes
    let watcher: EnclaveWatcher

    var routes: [Route] {
        let kinds = WalletRequest.Call.allCases.map(WalletCallKind.single) + [.batch]
        return kinds.map { kind in Route(kind.declaration) { try WalletPassage(kind, $0, services).step() } } + [
            Route(RulesCalls.load) { received in
                try RulesCalls.load.check(received.body)
                let rules = RulesText(json: received.body, context: received.context)
                let step = Step.ask(.loadRules, rules, within: timeout) { result in
                    var answer = try Answer(result)
                    answer.prelude = {
                        await freezeRoutes.spreadResumptions(afterLoading: received)
                        await watcher.look()
                    }
                    return answer
                }
                // A restarted enclave must hear of a freeze before it gets rules.
                let keeper = freezeRoutes.fleet.freeze
                guard !keeper.kept.evidence.isEmpty else { return step }
                return .after {
                    await keeper.synchronize()
                    return step
                }
            },
            Route(RulesCalls.held) { _ in
                .ask(.rules, NoFields(), within: timeout) { Answer(body: $0.json) }
            },
            Route(RulesCalls.head) { received in
                guard let nonce = try received.nonce() else { throw RequestError.badNonceInQuery }
                return .ask(.head, HeadRequest(nonce: nonce, context: received.context), within: timeout) {
                    try Answer($0)
                }
            },
        ]
    }
}

extension Answer {
    /// - Throws: the enclave's ``Refusal``.
    init(_ result: WalletResult) throws {
        if let refusal = result.refusal { throw Refusal(refusal, result.decision) }
        self.init(body: result.answer)
        usesKey = result.usesKey
        decision = result.decision
    }
}

extension Refusal {
    init(_ refusal: RefusalMessage, _ decision: Decision?) {
        let reason = Reason(rawValue: refusal.reason) ?? .internal
        self.init(RequestError(reason, field: refusal.field, message: refusal.message, hint: refusal.hint))
        (wanted, self.decision) = (refusal.wanted, decision)
        budget = refusal.budget
        if let wait = budget?.wait { retryAfter = Int((wait + 999) / 1000) }
        if wanted != nil { status = .forbidden }
    }
}
