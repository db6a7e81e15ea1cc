// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// The calls that freeze and resume. Each concerns the whole fleet, so peers are asked too.
struct FreezeRoutes: RouteGroup {
    let fleet: FleetRuns

    var routes: [Route] {
        [
            Route(checking: FreezeCalls.freeze) { Self.answer(try await freeze($0, $0.body)) },
            Route(checking: FreezeCalls.freezeByApprover) { received in
                Self.answer(try await spread(.freezeByApprover, FreezeCalls.freezeByApprover, received, received.body))
            },
            Route(checking: FreezeCalls.unfreeze) { received in
                Self.answer(try await spread(.unfreeze, FreezeCalls.unfreeze, received, received.body))
            },
            Route(FreezeCalls.offer) { [keeper = fleet.freeze] received in
                keeper.offer([try SignedText(JSONBody(received.body, FreezeCalls.offer.request))])
                let kept = keeper.kept.evidence
                var answer = Answer.json { $0.write(FreezeCalls.kept, kept) { $1.write(to: &$0) } }
                // A server signs by its stored rules as soon as the shares that follow have arrived.
                answer.prelude = { await keeper.synchronize() }
                return .answer(answer)
            },
        ]
    }

    /// Tells the peers at once if the resumptions in a body of `POST /rules` have ended a freeze.
    func spreadResumptions(afterLoading received: Received) async {
        guard let resumptions = try? RulesCalls.resumptions(in: JSONBody(received.body, RulesCalls.load.request)),
            !resumptions.isEmpty
        else { return }
        var body = JSONObject()
        body.write(FreezeCalls.resumptions, texts: resumptions)
        _ = try? await spread(.unfreeze, FreezeCalls.unfreeze, received, body.finished())
    }

    private func freeze(_ received: Received, _ body: [UInt8]) async throws -> [SignedText] {
        try await fleet.runs(.freeze, FreezeCalls.freeze, received, body) { refusal in
            try await fleet.freeze.keep(JSONBody(body, FreezeCalls.freeze.request), after: refusal)
        }
    }

    /// Only an enclave with the right rules can verify an approver's freeze or a resumption. Its status then tells all
    /// others: those with other rules, and those that are locked or down.
    private func spread(
        _ task: RunRequest.Task, _ call: Call, _ received: Received, _ body: [UInt8]
    ) async throws -> [SignedText] {
        let runs = try await fleet.runs(task, call, received, body)
        guard !received.isPassed else { return runs }
        var evidence = JSONObject()
        evidence.write(BudgetCalls.runs, texts: runs)
        if let nonce = try JSONBody(body, call.request)[BudgetCalls.nonce] { evidence.write(BudgetCalls.nonce, nonce) }
        let later = (try? await freeze(received, evidence.finished())) ?? []
        return later + runs.filter { run in !later.contains { $0.status?.run == run.status?.run } }
    }

    private static func answer(_ runs: [SignedText]) -> Answer {
        .json { $0.write(BudgetCalls.runs, texts: runs) }
    }
}
