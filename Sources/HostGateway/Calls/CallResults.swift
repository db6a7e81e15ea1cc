// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPTypes
import NIOCore
import Protocol
import TextFormats

/// The results of a call, while the gateway still adds to them. A single call has one part.
struct CallResults: Sendable {
    /// What became of one request.
    enum Part: Sendable {
        case answered(WalletResult)
        /// It lacks approvals, and has not been to the inbox.
        case waits(InboxRequest, Refusal)
        case refused(Refusal)

        init(_ result: WalletResult) {
            switch result.outcome {
            case .answered: self = .answered(result)
            case .waits(let request, let message): self = .waits(request, Refusal(message, result.decision))
            case .refused(let message): self = .refused(Refusal(message, result.decision))
            }
        }

        init(inBatch outcome: BatchResult.Outcome) {
            if let result = outcome.result {
                self.init(result)
            } else {
                self = .refused(Refusal(outcome.failure ?? EnclaveError(.internalFailure)))
            }
        }
    }

    var parts: [Part]
    /// Of a whole batch: its caller, and the receipt of its last entry.
    private var decision: Decision?
    /// Whether the enclave has restarted between two rounds. The entries of the first may be lost.
    private var spansRuns = false

    init(parts: [Part], decision: Decision?) {
        self.parts = parts
        self.decision = decision
    }

    /// The keys of the requests that lack approvals, also in a dry run. The inbox may have them.
    var waitingKeys: [[UInt8]] {
        parts.flatMap { part -> [[UInt8]] in
            switch part {
            case .waits(let request, _): InboxQuery(request).keys
            case .answered(let result): result.rehearsed?.keys ?? []
            case .refused: []
            }
        }
    }

    /// Takes the receipt of a batch's second round, whose entries follow those of the first.
    mutating func follow(with second: CallResults) {
        guard let receipt = second.decision?.receipt else { return }
        if let first = decision?.receipt, first.run != receipt.run { spansRuns = true }
        decision?.receipt = receipt
    }

    /// - Parameter explain: adds to each refusal what only the gateway knows.
    /// - Throws: the refusal of a single call, or of a batch whose entries may be lost.
    func answer(to kind: WalletCallKind, requestIdentifier: String, explain: (Refusal) -> Refusal) throws -> Answer {
        guard !spansRuns else { throw AuditWriter.unavailable }
        guard case .single = kind else { return batchAnswer(requestIdentifier: requestIdentifier, explain) }
        switch parts.first {
        case .answered(let result): return try Answer(result)
        case .waits(_, let refusal), .refused(let refusal): throw explain(refusal)
        case nil: throw EnclaveError(.internalFailure)
        }
    }

    private func batchAnswer(requestIdentifier: String, _ explain: (Refusal) -> Refusal) -> Answer {
        var results: [[UInt8]] = []
        var decisions: [(decision: Decision, refusal: Refusal?)] = []
        var usesKey = false
        for part in parts {
            switch part {
            case .answered(let result):
                results.append(Self.result(.ok, with: result.answer))
                if let decision = result.decision { decisions.append((decision, nil)) }
                usesKey = usesKey || result.usesKey
            case .waits(_, let plain), .refused(let plain):
                let refusal = explain(plain)
                let body = refusal.answer(requestIdentifier: requestIdentifier, asProblem: false).body
                results.append(Self.result(refusal.status, with: Array(buffer: body)))
                if let decision = refusal.decision { decisions.append((decision, refusal)) }
            }
        }
        var answer = Answer.json(capacity: results.reduce(512) { $0 + $1.count + 1 }) { object in
            object.write(SignBatch.results, results)
            object.write(RulesCalls.receipt, decision?.receipt?.json.compact())
        }
        answer.usesKey = usesKey
        answer.decision = decision
        answer.parts = decisions
        return answer
    }

    /// The status, and then the members of an object that has at least one.
    private static func result(_ status: HTTPResponse.Status, with object: [UInt8]) -> [UInt8] {
        var head = JSONObject(capacity: object.count + 16)
        head.write(SignBatch.status, status.code)
        var result = head.finished()
        result[result.count - 1] = UInt8(ascii: ",")
        result += object.dropFirst()
        return result
    }
}
