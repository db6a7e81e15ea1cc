// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeCache
import TextFormats

@testable import PaymentEngine

/// A budget that runs out and refills, rules that change, and the approvers behind an honest gateway's inbox.
final class SimulatedPeople {
    enum Verdict {
        case sign
        case waits(request: String)
        case rejected(listTime: Moment?)
    }

    enum Logged: Equatable {
        case wait(since: Moment)
        /// For a high fee or a missing grant.
        case passingWait
        case rejection
    }

    private enum State {
        case open, approved, rejected, signed, withdrawn
    }

    private struct Entry {
        let request: [UInt8]
        let note: String?
        /// Other rules write another text, which is a new request.
        let rulesVersion: Int
        let isPassing: Bool
        let list: String?
        var state = State.open
        var listTime: Moment?
    }

    var hasBudget = false
    /// A transaction that is built while it's true has a fee that the rule with the budget doesn't permit.
    var isFeeHigh = false
    var lacksGrant = false
    var rulesVersion = 1
    var isInboxFull = false
    /// The audit log's waits and rejections.
    private(set) var log: [(id: String, note: String?, event: Logged)] = []
    /// The IDs that a person has rejected, and nobody has approved since.
    private(set) var barred: Set<String> = []
    /// The IDs that were approved after a rejection.
    private(set) var reconsidered: Set<String> = []
    /// The IDs that have asked people for a cause of their own.
    var asked: Set<String> = []
    /// Those of them that a budget has paid all the same.
    private(set) var escaped: Set<String> = []
    /// The IDs that were barred only with their list, and have no request in the inbox.
    private var barredUnseen: Set<String> = []
    private(set) var listRejections: [String: ListRejection] = [:]
    /// How many requests have entered the inbox for a passing condition alone.
    private(set) var passingCount = 0
    private var inbox: [String: [Entry]] = [:]

    /// How many requests people can decide.
    var openCount: Int { inbox.values.joined().count { $0.state == .open && $0.rulesVersion == rulesVersion } }

    func hints(about requests: [String]) -> [String: InboxHint] {
        var hints: [String: InboxHint] = requests.reduce(into: [:]) { $0[$1] = .gone }
        for entry in inbox.values.joined() where entry.rulesVersion == rulesVersion || entry.state == .rejected {
            hints[Hex.encode(entry.request)] =
                switch entry.state {
                case .open: nil
                case .approved, .signed: .approved
                case .rejected: .rejected
                case .withdrawn: .gone
                }
        }
        return hints
    }

    func requests(for id: String) -> [PaymentRequest] {
        inbox[id, default: []].map {
            PaymentRequest(
                $0.request, note: $0.note,
                rejection: $0.state == .rejected
                    ? .init(name: "approver", reason: "no", listTime: $0.listTime?.milliseconds) : nil,
                isPassing: $0.isPassing && $0.state != .rejected)
        }
    }

    /// - Returns: nil for a dry run whose request would open an entry, and if the inbox is full.
    func judge(
        _ id: String, note: String?, list: String?, requiresApprovals: Bool, isPassing: Bool, isDryRun: Bool,
        at now: Moment
    ) -> Verdict? {
        var entries = inbox[id, default: []]
        defer { if !isDryRun { inbox[id] = entries } }
        let entry = entries.last { $0.note == note && $0.rulesVersion == rulesVersion && $0.state != .withdrawn }
        let isApproved = entry?.state == .approved || entry?.state == .signed
        if hasBudget && !isPassing && !requiresApprovals || isApproved {
            if !isApproved, !isDryRun, asked.contains(id) { escaped.insert(id) }
            // From now on, a rejection is too late.
            for place in entries.indices where ![.rejected, .withdrawn].contains(entries[place].state) {
                entries[place].state = .signed
            }
            return .sign
        }
        if let entry, entry.state == .open { return .waits(request: Hex.encode(entry.request)) }
        guard !isDryRun else { return nil }
        if let entry { return .rejected(listTime: entry.listTime) }
        guard !isInboxFull else { return nil }
        let request = (0..<16).map { UInt8(truncatingIfNeeded: log.count >> (8 * $0)) }
        entries.append(
            Entry(request: request, note: note, rulesVersion: rulesVersion, isPassing: isPassing, list: list))
        if !isPassing || requiresApprovals { asked.insert(id) } else { passingCount += 1 }
        log.append((id, note, isPassing && !requiresApprovals ? .passingWait : .wait(since: now)))
        return .waits(request: Hex.encode(request))
    }

    /// Decides an ID's newest request, if that is open. Nobody approves the very request that was rejected.
    func decide(_ id: String, rejects: Bool) {
        guard let entry = inbox[id]?.last, entry.state == .open else { return }
        let wasRejected = log.contains { $0.event == .rejection && $0.id == id && $0.note == entry.note }
        inbox[id]?.removeLast()
        var decided = entry
        decided.state = rejects || wasRejected ? .rejected : .approved
        inbox[id]?.append(decided)
        if decided.state == .rejected {
            barred.insert(id)
            barredUnseen.remove(id)
            log.append((id, entry.note, .rejection))
        } else if barred.remove(id) != nil {
            reconsidered.insert(id)
        }
    }

    /// Does nothing unless a row of the list is open.
    ///
    /// - Parameter unsigned: all of its rows that have no signature, whether or not they have arrived.
    func reject(list: String, unsigned: [String], at now: Moment) {
        func isOpen(_ entry: Entry) -> Bool { entry.list == list && [.open, .approved].contains(entry.state) }
        guard inbox.values.joined().contains(where: isOpen) else { return }
        listRejections[list] = ListRejection(name: "approver", reason: "no", at: now)
        for id in unsigned {
            let entries = inbox[id, default: []]
            for place in entries.indices where isOpen(entries[place]) {
                inbox[id]?[place].state = .rejected
                inbox[id]?[place].listTime = now
                log.append((id, entries[place].note, .rejection))
            }
            // A row that was singled out has a decision of its own.
            guard entries.allSatisfy({ $0.list != nil }) else { continue }
            if barred.insert(id).inserted, !entries.contains(where: isOpen) { barredUnseen.insert(id) }
        }
    }

    /// Whether a row was rejected with its list before approvers saw it.
    var hasRejectedUnseenRow: Bool { !barredUnseen.isEmpty }

    /// For a rejection that neither the gateway nor the journal has any more.
    func forgetUnseenRows() { barred.subtract(exchange(&barredUnseen, with: [])) }

    func withdraw(_ id: String) {
        for (place, entry) in inbox[id, default: []].enumerated() where [.open, .approved].contains(entry.state) {
            inbox[id]?[place].state = .withdrawn
        }
    }

    /// As three days do.
    func expireRequests() {
        inbox = [:]
        listRejections = [:]
    }
}
