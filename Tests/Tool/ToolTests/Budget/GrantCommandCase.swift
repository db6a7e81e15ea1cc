// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import MachineCreation
import Rules
import Session
import Testing

@testable import Members

/// One command of a member, with everything that it is shown and answered. Times are days, and today is day 100.
struct GrantCommandCase: Sendable, CustomTestStringConvertible {
    static let day: Int64 = 86_400_000

    let testDescription: String
    var decision = GrantDecision(record: nil, rulesVersion: 1, end: 200 * day, members: [1])
    /// The last one is repeated.
    let proofs: [GrantSituation]
    var confirms = true
    var acceptsFigures = true
    /// Each step in words; a refusal by the beginning of its message.
    let expected: [String]

    init(
        _ sentence: String, _ record: GrantMemory.Record? = nil, sees proofs: GrantSituation...,
        does expected: String...,
        change: (inout GrantCommandCase) -> Void = { _ in }
    ) {
        testDescription = sentence
        decision.record = record
        self.proofs = proofs
        self.expected = expected
        change(&self)
    }

    func check() {
        let steps = steps
        #expect(steps.count == expected.count && zip(steps, expected).allSatisfy { $0.hasPrefix($1) }, "\(steps)")
    }

    private var steps: [String] {
        let now = 100 * Self.day
        var words: [String] = []
        var shown = 0
        var step = decision.begin(in: proofs[0], at: now)
        while true {
            switch step {
            case .finish(let verdict):
                return words + [Self.words(verdict)]
            case .askWhetherGone(let doubt, let proof, let draft):
                words.append("ask beyond \(proof.runs.map { $0.status.run[0] })")
                step = decision.resume(draft, despite: doubt, if: confirms)
            case .askWhatIsSpent(let assumed, _, let draft):
                words.append("assume \(assumed)")
                step = decision.resume(draft, counting: acceptsFigures ? assumed : nil)
            case .proveAgain(let check):
                words.append("prove")
                shown = min(shown + 1, proofs.count - 1)
                step = decision.resume(check, in: proofs[shown], at: now)
            }
        }
    }

    private static func words(_ verdict: GrantDecision.Verdict) -> String {
        let memory = verdict.record.map { "remember \($0.grant[0]) until \($0.validUntil / day)" } ?? ""
        switch verdict {
        case .keep: return "keep, \(memory)"
        case .decline(let refusal): return refusal.words
        case .sign(let terms, _):
            guard case .new(_, let start, let before) = terms.kind else { return "renew \(terms.grant[0]), \(memory)" }
            return "approve \(terms.grant[0]) from \(start / day) to \(before / day), \(memory)"
        }
    }
}

extension GrantMemory.Record {
    /// - Parameter lapses: of the member's approval as a new grant; nil if they have seen the grant at a run.
    static func of(_ grant: UInt8, since: Int64 = 50, until: Int64, lapses: Int64? = nil, members: UInt8 = 1) -> Self {
        let (name, day) = ([UInt8](repeating: grant, count: 32), GrantCommandCase.day)
        let first = lapses.map {
            GrantTerms(
                grant: name, .new(.none, notBefore: 0, before: $0 * day), rulesVersion: 0, validUntil: until * day)
        }
        return Self(grant: name, validUntil: until * day, since: since * day, members: [members], first: first)
    }
}

extension GrantSituation {
    static let nothing = GrantSituation(offers: [], waiting: nil)

    /// An enclave that waits for its key.
    static func waiting(_ ticket: UInt8) -> Self { Self(offers: [], waiting: [UInt8](repeating: ticket, count: 32)) }

    /// Adds a run without a grant. Its ticket is its name, unless another is given.
    func run(_ name: UInt8, ticket: UInt8? = nil, _ custody: RunStatus.Custody = .none) -> Self {
        adding(name, ticket: ticket ?? name, custody, nil)
    }

    func run(_ name: UInt8, holding grant: UInt8, since: Int64 = 50, until: Int64) -> Self {
        let terms = RunStatus.Grant(
            identifier: [UInt8](repeating: grant, count: 32), since: since * GrantCommandCase.day,
            validUntil: until * GrantCommandCase.day)
        return adding(name, ticket: name, until > 100 ? .held : .ended, terms)
    }

    /// Adds another member's approval.
    func approved(_ ticket: UInt8, counting loss: GrantTerms.Loss = .none, version: UInt64 = 1) -> Self {
        var situation = self
        let terms = GrantTerms(
            grant: [UInt8](repeating: ticket, count: 32), .new(loss, notBefore: 0, before: .max), rulesVersion: version,
            validUntil: .max)
        situation.approvals.append(("another", terms))
        return situation
    }

    /// Adds the status of the first server, which is locked unless a run is named.
    func server(run: UInt8? = nil, _ grant: MachineStatus.Grant = .none, freshUntil: Int64? = nil) -> Self {
        var status = MachineStatus(time: 0)
        status.run = run.map { [UInt8](repeating: $0, count: 16) }
        status.grant = grant
        status.stored = MachineStatus.Stored(quorumKey: [], manifestHash: [], manifestNonce: 0)
        status.stored?.freshUntil = freshUntil
        var situation = self
        situation.machines = Self.servers.prefix(1).map {
            ProvenMachine(machine: $0, status: status, peer: nil, hasBooted: true)
        }
        return situation
    }

    /// The runs are from other members' lines.
    var offline: Self {
        var situation = self
        situation.failure = .failed("The gateway cannot be reached.")
        return situation
    }

    /// Only the first gives a status.
    static let servers = ["first", "second"].compactMap {
        (try? NewMachine(name: $0).certificate).flatMap(Machine.init)
    }

    private func adding(_ name: UInt8, ticket: UInt8, _ custody: RunStatus.Custody, _ grant: RunStatus.Grant?) -> Self {
        let status = RunStatus(
            run: [UInt8](repeating: name, count: 16), time: 100 * GrantCommandCase.day,
            ticket: [UInt8](repeating: ticket, count: 32), custody: custody, grant: grant)
        var situation = self
        if let run = try? ProvenRun(SignedText(status.text, signature: [], member: nil), by: nil) {
            situation.runs.append(run)
        }
        return situation
    }
}
