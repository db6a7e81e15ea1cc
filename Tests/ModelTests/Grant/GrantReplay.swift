// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import ModelKit
import Rules
import Session
import Testing
import TextFormats

@testable import EnclaveCore
@testable import Members

/// Follows the steps of `Models/grant.pml` with the real decisions of tool and enclave, and compares each result.
struct GrantReplay {
    struct Mismatch: Error, CustomStringConvertible {
        let description: String
    }

    /// What the host has shown to a command in its current proof, by run.
    private struct Command {
        var isOffline = false
        var waiting: [UInt8]?
        var machines: [Int: ProvenMachine] = [:]
        var runs: [Int: ProvenRun] = [:]
        /// nil before the first proof is complete.
        var progress: (decision: GrantDecision, step: GrantDecision.Step)?
    }

    private var fleet: GrantFleet
    private var members: GrantMembers
    private var commands = [Command(), Command()]
    /// The ticket for each of the model's names.
    private var tickets: [Int: [UInt8]] = [:]

    init(on machines: [Machine]) throws {
        fleet = GrantFleet(on: machines)
        members = try GrantMembers()
    }

    mutating func follow(_ step: ModelStep) throws {
        switch step.name {
        case "tick": fleet.tick()
        case "restart": fleet.restart(step[0])
        case "forget": fleet.forget(step[0])
        case "unlock": fleet.unlock(step[0])
        case "write": fleet.write(step[0])
        case "challenge": try fleet.challenge(step[0])
        case "lapse": fleet.lapse(step[0])
        case "give": try fleet.give(from: step[0], to: step[1])
        case "receive": try fleet.receive(step[0])
        case "take":
            let ticket = tickets[step[2]]
            try deliver(to: step[0], without: step[1]) { !$0.isRenewal && $0.identifier == ticket }
        case "renew":
            let (grant, end) = (fleet.runs[step[0]].custody.grant?.terms.identifier, GrantFleet.time(ofTick: step[2]))
            try deliver(to: step[0], without: step[1]) {
                $0.isRenewal && $0.identifier == grant && $0.validUntil.milliseconds == end
            }
        case "run": try compareRun(step)
        case "open": commands[step[0]] = Command(isOffline: step[1] == 1)
        case "waiting": commands[step[0]].waiting = fleet.runs[step[1]].custody.ticket
        case "machine": commands[step[0]].machines[step[1]] = fleet.status(ofMachine: step[1])
        case "status": commands[step[0]].runs[step[1]] = try fleet.status(ofRun: step[1])
        case "decide": try compareDecision(step)
        case "yes": try answerYes(in: step[0])
        default: throw Mismatch(description: "the step is unknown")
        }
    }

    private func require<Value: Equatable>(_ subject: String, _ code: Value, model: Value) throws {
        guard code == model else { throw Mismatch(description: "\(subject): \(code) in Swift, \(model) in the model") }
    }

    // MARK: The enclave

    private mutating func deliver(to run: Int, without absent: Int, where matches: (ApprovedGrant) -> Bool) throws {
        guard let found = members.combinations.first(where: { !$0.members.contains(absent) && matches($0.approved) })
        else { throw Mismatch(description: "the members have not signed these approvals") }
        try fleet.take(found.approved, at: run)
    }

    /// The model forgets messages that it considers void. Here the run is offered all that were ever made.
    private func compareRun(_ step: ModelStep) throws {
        let run = step[0]
        let custody = fleet.runs[run].custody
        try require("custody", custody.standing(fleet.clocks(run)), model: [.none, .expected, .held, .ended][step[1]])
        try require("grant", custody.grant?.terms.identifier, model: tickets[step[2]])
        try require(
            "end", custody.grant?.terms.validUntil, model: step[2] == 0 ? nil : GrantFleet.time(ofTick: step[3]))
        let accepted = members.combinations.map(\.approved).filter { approved in
            fleet.accepts(at: run) { try $0.take(approved, budgets: [], $1) }
        }
        try require("accepts a new grant", accepted.contains { !$0.isRenewal }, model: step[4] == 1)
        try require("accepts a renewal", accepted.contains(where: \.isRenewal), model: step[5] == 1)
        let acceptsHandover = fleet.handovers.contains { sent in
            fleet.accepts(at: run) { try $0.take(sent.message, $1) }
        }
        try require("accepts a handover", acceptsHandover, model: step[6] == 1)
    }

    // MARK: The tool

    private mutating func compareDecision(_ step: ModelStep) throws {
        let (index, member, outcome) = (step[0], step[1], step.words[0])
        let command = commands[index]
        var situation = situation(of: command, first: step[3], isBacked: step[4] == 1)
        let decision = command.progress?.decision ?? members.decision(of: member, untilTick: step[2], in: fleet)
        if command.isOffline, let record = decision.record {
            // The model's members accept a line from before their last grant or its end, which the tool refuses.
            let earliest = record.validUntil > fleet.now ? record.since : record.validUntil
            situation.runs = try situation.runs.map { try $0.dated(noEarlierThan: earliest) }
        }
        let next =
            if case .proveAgain(let check) = command.progress?.step {
                decision.resume(check, in: situation, at: fleet.now)
            } else {
                decision.begin(in: situation, at: fleet.now)
            }
        let result = decision.acceptingFigures(next)
        // The model has reached its bound, and leaves the approval out.
        if outcome == "outOfNames" { return try require("decision", result.nameInModel, model: "approvesNew") }
        try require("decision", result.nameInModel, model: outcome)

        commands[index].progress = (decision, result)
        if !command.isOffline { (commands[index].machines, commands[index].runs) = ([:], [:]) }
        guard case .finish(let verdict) = result else { return }
        try members.carryOut(verdict, of: member, at: fleet.now)
        if case .sign(let terms, _) = verdict {
            if terms.kind != .renewal { try name(command.runs[step[5]]?.status.ticket ?? command.waiting, step[6]) }
            try require("signed grant", terms.grant, model: tickets[step[6]])
        }
        let record = members.records[member]
        try require("recorded grant", record?.grant, model: tickets[step[6]])
        try require("recorded end", record?.validUntil, model: step[6] == 0 ? nil : GrantFleet.time(ofTick: step[7]))
        try require("pending", record?.isPending(at: fleet.now) ?? false, model: step[8] == 1)
    }

    /// A ticket has one name, and a name one ticket.
    private mutating func name(_ ticket: [UInt8]?, _ name: Int) throws {
        if tickets[name] == nil, !tickets.values.contains(where: { $0 == ticket }) { tickets[name] = ticket }
        try require("chosen ticket", ticket, model: tickets[name])
    }

    /// - Parameter isBacked: whether the host shows approvals for the first run and for the holder.
    private func situation(of command: Command, first: Int, isBacked: Bool) -> GrantSituation {
        var situation = GrantSituation(offers: [], waiting: command.waiting)
        situation.machines = (0..<3).compactMap { command.machines[$0] }
        situation.runs = ([first] + (0..<3).filter { $0 != first }).compactMap { command.runs[$0] }
        if command.isOffline || situation.runs.isEmpty { situation.failure = .failed("No run was reached.") }
        guard isBacked else { return situation }
        situation.approvals = [situation.runs.first, situation.runs.holder].compactMap(\.self).map { run in
            let kind = GrantTerms.Kind.new(.none, notBefore: 0, before: .max)
            return ("another", GrantTerms(grant: run.status.ticket, kind, rulesVersion: 1, validUntil: .max))
        }
        return situation
    }

    private mutating func answerYes(in index: Int) throws {
        guard let (decision, step) = commands[index].progress, case .askWhetherGone(let doubt, _, let draft) = step
        else { throw Mismatch(description: "no question is open") }
        let next = decision.acceptingFigures(decision.resume(draft, despite: doubt, if: true))
        try require("decision", next.nameInModel, model: "provesAgain")
        commands[index].progress = (decision, next)
    }
}

extension ProvenRun {
    fileprivate func dated(noEarlierThan time: Int64) throws -> ProvenRun {
        let dated = RunStatus(
            run: status.run, time: max(status.time, time), ticket: status.ticket, custody: status.custody,
            grant: status.grant)
        return try ProvenRun(SignedText(dated.text, signature: [], member: nil), by: nil)
    }
}

extension GrantDecision {
    /// The model has no amounts, so its members accept what the tool assumes to be spent.
    func acceptingFigures(_ step: Step) -> Step {
        guard case .askWhatIsSpent(let assumed, _, let draft) = step else { return step }
        return resume(draft, counting: assumed)
    }
}

extension GrantDecision.Step {
    var nameInModel: String {
        switch self {
        case .finish(.sign(let terms, _)): terms.kind == .renewal ? "approvesRenewal" : "approvesNew"
        case .finish(.keep): "keeps"
        case .askWhetherGone: "asks"
        case .proveAgain: "provesAgain"
        case .finish(.decline(.rivals)): "declinesRivals"
        case .finish(.decline(.stored)): "declinesStored"
        case .finish(.decline(.replaced)): "declinesReplaced"
        case .finish(.decline(.pending)): "declinesPending"
        case .finish(.decline(.moving)): "declinesMoving"
        case .finish(.decline(.split)): "declinesSplit"
        case .finish(.decline(.unreached)): "declinesUnreached"
        case .finish(.decline(.waitingUnproven)): "declinesWaiting"
        case .finish(.decline(.changed)): "declinesChanged"
        case .finish(.decline(.unsteady)): "declinesUnsteady"
        case .askWhatIsSpent, .finish(.decline(.unconfirmed)), .finish(.decline(.noFigures)),
            .finish(.decline(.staleEvidence)):
            "not in the model"
        }
    }
}
