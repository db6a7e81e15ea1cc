// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import NodeAccess
import TextFormats

/// Finds the `Transfer` events of the addresses, in slices that a later run resumes.
struct TransferEvents: Sendable {
    /// One event that concerns the addresses.
    struct Event: Sendable {
        let transaction: [UInt8]
        let block: Int64
        let flow: Flow
    }

    /// Addresses that are asked for together. A resumed run keeps its groups, so new addresses cost no saved slice.
    private struct Group {
        let id: String
        let addresses: [String]
    }

    let scope: ChainScope
    let getLogs: EventQuery.GetLogs

    /// nil unless the log is a transfer that concerns the addresses.
    func flow(in log: JSONBody) throws -> Flow? { try TransferEvent(log: log.node).flatMap { flow(of: $0) } }

    private func flow(of event: TransferEvent) -> Flow? {
        func text(_ bytes: [UInt8]) -> String { scope.chain.address(bytes).description }
        let flow = Flow(
            asset: text(event.token), from: text(event.sender), to: text(event.recipient), amount: event.amount)
        return event.isStandard && scope.concerns(flow) ? flow : nil
    }

    /// Passes on each event after the first block, up to the last, once. Each page is saved as a slice.
    func scan(after first: Int64, through last: Int64, _ take: (Event) -> Void) async throws {
        guard !scope.tokens.isEmpty else { return }
        let groups = try groups()
        var size = PageSize()
        defer { scope.slices.endProgress() }
        for (place, group) in groups.enumerated() {
            let words = try group.addresses.map { TransferEvent.topic(of: try scope.bytes(of: $0)) }
            let members = Set(group.addresses)
            for (turn, isOutgoing) in [true, false].enumerated() {
                var done = first
                while done < last {
                    let (key, span) = ("events \(group.id) \(isOutgoing ? "out" : "in") \(done)", Int(last - first))
                    let page: JSONNode
                    if let saved = scope.slices[key] {
                        page = saved
                    } else {
                        let read = (2 * place + turn) * span + Int(done - first)
                        scope.slices.progress("token transfers", read, of: 2 * groups.count * span)
                        page = try await firstPage(of: done + 1...last, words, isOutgoing: isOutgoing, &size)
                        scope.slices.save(page, as: key)
                    }
                    done = try read(page, after: done) { event in
                        // A transfer between own wallets comes in both directions.
                        let isFromOwn = event.flow.from.map(scope.addresses.contains) == true
                        let isOfGroup = members.contains((isOutgoing ? event.flow.from : event.flow.to) ?? "")
                        if isFromOwn == isOutgoing, isOfGroup, event.block <= last { take(event) }
                    }
                }
            }
        }
    }

    private func groups() throws -> [Group] {
        let key = "groups \(scope.tokens.sorted().joined(separator: " "))"
        var groups = try (scope.slices[key]?.list() ?? []).map { node in
            let saved = try node.object()
            return try Group(
                id: saved.required("id").string(), addresses: saved.required("addresses").list().map { try $0.string() }
            )
        }
        let new = scope.addresses.subtracting(groups.flatMap(\.addresses)).sorted()
        guard !new.isEmpty else { return groups }
        for start in stride(from: 0, to: new.count, by: PageSize.mostAddresses) {
            // Two runs can write to one file at the same time, so a group's place wouldn't identify it.
            let id = String(UInt64.random(in: 0...UInt64.max), radix: 16)
            groups.append(Group(id: id, addresses: Array(new[start...].prefix(PageSize.mostAddresses))))
        }
        let list = groups.map { group -> JSONValue in
            ["id": .string(group.id), "addresses": .array(group.addresses.map(JSONValue.string))]
        }
        scope.slices.save(try JSONNode(parsing: JSONValue.array(list).compact()), as: key)
        return groups
    }

    /// A saved page is a list of its last block and the responses.
    private func firstPage(
        of blocks: ClosedRange<Int64>, _ words: [JSONValue], isOutgoing: Bool, _ size: inout PageSize
    ) async throws -> JSONNode {
        let query = EventQuery(
            tokens: try scope.tokens.sorted().map { try scope.bytes(of: $0) }, holders: words,
            directions: [isOutgoing ? .outgoing : .incoming], getLogs: getLogs)
        let page = try await query.page(of: blocks, &size)
        var saved = Array("[\(page.blocks.upperBound)".utf8)
        for response in page.responses { saved += [UInt8(ascii: ",")] + response.written }
        return try JSONNode(parsing: saved + [UInt8(ascii: "]")])
    }

    /// - Returns: the last block of the page.
    private func read(_ page: JSONNode, after first: Int64, _ take: (Event) -> Void) throws -> Int64 {
        let parts = try page.list()
        guard let last = try parts.first?.whole(), last > first else { throw page.refusal(.outOfRange, "is empty") }
        for entry in try EventPage(blocks: (first + 1)...last, responses: Array(parts.dropFirst())).entries() {
            guard let flow = flow(of: entry.event) else { continue }
            take(Event(transaction: entry.transaction, block: entry.block, flow: flow))
        }
        return last
    }
}

/// Joins events to the transactions that are known by their receipts.
struct EventMerger {
    private(set) var executions: [Execution]
    private var places: [String: Int] = [:]
    private let receiptCount: Int
    /// The events in receipts that the scan has yet to show, by the place of their transaction.
    private var awaited: [Int: [Flow]] = [:]

    /// - Parameter first: the block after which the scan begins.
    init(_ withReceipts: consuming [Execution], after first: Int64) {
        executions = withReceipts
        receiptCount = executions.count
        for (place, execution) in executions.enumerated() {
            places[execution.id] = place
            if execution.block > first { awaited[place] = execution.flows.filter { $0.asset != Flow.coin } }
        }
    }

    mutating func add(_ event: TransferEvents.Event, id: String) {
        let place = places[id] ?? executions.count
        guard place >= receiptCount else {
            if let index = awaited[place]?.firstIndex(of: event.flow) { awaited[place]?.remove(at: index) }
            return
        }
        if place == executions.count {
            places[id] = place
            executions.append(Execution(id: id, block: event.block))
        }
        // After a reorg, a provider can list a transaction in two blocks.
        if executions[place].block == event.block { executions[place].flows.append(event.flow) }
    }

    /// A node that prunes or cuts its events says nothing about that.
    func requireAllEvents(in scope: ChainScope) throws(ChainReader.Failure) {
        guard awaited.values.contains(where: { !$0.isEmpty }) else { return }
        scope.slices.discard()
        throw .lacks("all Transfer events for the period")
    }
}

extension ChainHistory {
    /// Asks for the time of each block once.
    mutating func addTimes(
        _ block: @escaping @Sendable (Int64) async throws -> BlockMark, in scope: ChainScope
    ) async throws {
        let numbers = Array(Set(executions.lazy.filter { $0.time == nil }.map(\.block)))
        let found = try await scope.slices.map("block times", numbers) { number in
            try await scope.slices.response("time \(number)") {
                try await JSONNode(parsing: Array(String(block(number).time).utf8))
            }?.whole()
        }
        let times = Dictionary(uniqueKeysWithValues: zip(numbers, found)).compactMapValues(\.self)
        for place in executions.indices where executions[place].time == nil {
            executions[place].time = times[executions[place].block]
        }
    }
}
