// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAPI
import GatewayAccess
import Protocol
package import Session

/// What a gateway says after many approvals or rejections.
package struct ListOutcome: Sendable {
    /// The new state of each request whose decision was stored.
    package fileprivate(set) var states: [InboxEntry.State] = []
    /// The other requests, each with the gateway's message.
    package fileprivate(set) var refusals: [(entry: InboxEntry, message: String)] = []
    /// For rejections in a fleet: how many peers the gateway has, and how many have stored all of them.
    package fileprivate(set) var peers: (all: Int, stored: Int)?
}

/// What signers report about their lists. No one verifies it.
package struct ListReports: Sendable {
    fileprivate var byCallerAndName: [[String]: ReportedList] = [:]

    package init() {}

    /// nil if no signer of that caller has reported it.
    package subscript(caller: String, name: String) -> ReportedList? { byCallerAndName[[caller, name]] }
}

extension GatewayClient {
    /// Each list from the newest report that has it.
    package func listReports() async throws(CommandFailure) -> ListReports {
        try await call(ReportCalls.list).read(ReportCalls.list, from: address) { body throws(RequestError) in
            var found = ListReports()
            for report in try body[ReportCalls.reports].reversed() {
                let caller = try report[ReportCalls.Keys.keys.caller] ?? ""
                for list in try report[ReportCalls.Keys.keys.lists]?.map(ReportedList.init) ?? [] {
                    found.byCallerAndName[[caller, list.name]] = list
                }
            }
            return found
        }
    }

    /// Signs the same decision for each entry, and sends them.
    ///
    /// - Parameters:
    ///   - reason: why the person rejects them; nil if they approve.
    ///   - wholeList: whether a rejection also covers the list's other rows.
    package func decide(
        all entries: [InboxEntry], as person: OwnKey, rejectingFor reason: String?, wholeList: Bool = false
    ) async throws(CommandFailure) -> ListOutcome {
        var outcome = ListOutcome()
        for start in stride(from: 0, to: entries.count, by: ListCalls.mostDecisions) {
            let part = Array(entries[start...].prefix(ListCalls.mostDecisions))
            let decisions = try part.map { entry throws(CommandFailure) in
                try SignedDecision(on: entry, by: person, rejectingFor: reason)
            }
            var object = JSONObject()
            object.write(ListCalls.decisions, decisions) { $1.write(to: &$0) }
            object.write(ListCalls.isOfWholeList, wholeList ? true : nil)
            let answer = try await call(ListCalls.decide, object.finished())
            try answer.read(ListCalls.decide, from: address) { body throws(RequestError) in
                try outcome.add(body, for: part)
            }
        }
        return outcome
    }
}

extension ListOutcome {
    fileprivate mutating func add(_ body: JSONBody, for entries: [InboxEntry]) throws(RequestError) {
        let (results, keys) = (try body[ListCalls.outcomes], ListCalls.Outcome.keys)
        guard results.count == entries.count else {
            throw RequestError(.outOfRange, "results", "must have one result for each decision")
        }
        for (entry, result) in zip(entries, results) {
            if let state = try result[keys.state] {
                states.append(state)
            } else {
                refusals.append((entry, try result[keys.error] ?? ""))
            }
        }
        guard let all = try body[InboxCalls.peers] else { return }
        peers = (all, min(try body[InboxCalls.storedByPeers] ?? 0, peers?.stored ?? all))
    }
}
