// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPTypes
import NIOCore
import Protocol
import TextFormats

/// The results of a batch, while the gateway still adds to them.
struct BatchAnswer: Sendable {
    /// What became of one request.
    enum Part: Sendable {
        case answered(WalletResult)
        case refused(Refusal)

        init(_ outcome: BatchResult.Outcome) {
            guard let result = outcome.result else {
                self = .refused(Refusal(outcome.failure ?? EnclaveError(.internalFailure)))
                return
            }
            self = result.refusal.map { .refused(Refusal($0, result.decision)) } ?? .answered(result)
        }
    }

    var parts: [Part]
    /// Of the whole batch: its caller, and the receipt of its last entry.
    private var decision: Decision?

    init(_ result: BatchResult) {
        parts = result.outcomes.map(Part.init)
        decision = result.decision
    }

    /// Takes the receipt of a second round, whose entries follow those of the first.
    ///
    /// - Throws: if the enclave has restarted since. The entries of the first round may be lost, so nothing may leave.
    mutating func follow(with receipt: Receipt?) throws(RequestError) {
        guard let receipt else { return }
        if let first = decision?.receipt, first.run != receipt.run { throw AuditWriter.unavailable }
        decision?.receipt = receipt
    }

    func answer(requestIdentifier: String) -> Answer {
        var results: [[UInt8]] = []
        var decisions: [(decision: Decision, refusal: Refusal?)] = []
        var usesKey = false
        for part in parts {
            switch part {
            case .answered(let result):
                results.append(Self.result(.ok, with: result.answer))
                if let decision = result.decision { decisions.append((decision, nil)) }
                usesKey = usesKey || result.usesKey
            case .refused(let refusal):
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
