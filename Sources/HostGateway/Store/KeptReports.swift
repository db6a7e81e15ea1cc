// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// One signer's report. The gateway checks its form, and keeps its values as they were written.
struct KeptReport: Sendable {
    /// In the signer's own words.
    struct Problem: Sendable {
        let kind: String
        let subject: String
        let text: String
    }

    private static let keys = ReportCalls.Keys.keys
    /// Covers the names of the fields, the numbers and three escaped texts.
    private static let frameBytes = 2048

    /// The name of its token; nil if the gateway requires none.
    let sender: String?
    /// Milliseconds since 1970, by this gateway's clock.
    let time: Int64
    let signer: String
    fileprivate(set) var payments: [[UInt8]]
    let caller: String?
    let problems: [Problem]
    /// When its signer has promised the next one, on the same clock as ``time``.
    let nextDue: Int64?
    private let writtenProblems: [[UInt8]]
    private let lists: [[UInt8]]
    private let balances: [[UInt8]]
    private let balancesAge: Int64?
    private let open: [UInt8]
    /// Each chain and address that it has a balance for.
    private let accounts: Set<[String]>

    init(_ body: JSONBody, sender: String?, time: Int64) throws(RequestError) {
        let keys = Self.keys
        try body.check(ReportCalls.add.request)
        try body[keys.open].check(keys.open.form.fields)
        self.sender = sender
        self.time = time
        signer = try body[keys.signer]
        caller = try body[keys.caller]
        balances = try body[keys.balances].map(Self.withoutNulls)
        balancesAge = try body[keys.balancesAge]
        payments = try body[keys.payments].map(Self.withoutNulls)
        open = try body[keys.open.reading(Sealed())]
        nextDue = try body[keys.next].map { time + $0 }
        writtenProblems = body.has(keys.problems) ? try body[keys.problems.reading(List(Sealed()))] : []
        for list in try body[keys.lists] ?? [] { _ = try ReportedList(list) }
        lists = body.has(keys.lists) ? try body[keys.lists.reading(List(Sealed()))] : []
        let listed: [JSONBody]? = try body[keys.problems]
        problems = try (listed ?? []).map { problem throws(RequestError) in
            let keys = ReportCalls.ProblemKeys.keys
            return try Problem(kind: problem[keys.kind], subject: problem[keys.subject], text: problem[keys.text])
        }
        accounts = Set(
            try body[keys.balances].map { balance throws(RequestError) in
                try [balance[ReportCalls.BalanceKeys.keys.chain], balance[ReportCalls.BalanceKeys.keys.address]]
            })
    }

    /// A request may have `null` for an absent field, but the OpenAPI document promises that a response doesn't.
    private static func withoutNulls(_ part: JSONBody) -> [UInt8] {
        var object = JSONObject(capacity: part.node.byteCount)
        for name in part.names { object.write(Field(name, Sealed().optional, ""), part[name]?.written) }
        return object.finished()
    }

    func write(to object: inout JSONObject) {
        let keys = Self.keys
        object.write(ReportCalls.sender, sender)
        object.write(ReportCalls.received, time)
        object.write(keys.signer, signer)
        object.write(keys.caller, caller)
        object.write(keys.balances.reading(List(Sealed())), balances)
        object.write(keys.balancesAge, balancesAge)
        object.write(keys.payments.reading(List(Sealed())), payments)
        object.write(keys.open.reading(Sealed()), open)
        if !problems.isEmpty { object.write(keys.problems.reading(List(Sealed())), writtenProblems) }
        if !lists.isEmpty { object.write(keys.lists.reading(List(Sealed())), lists) }
        object.write(keys.next, nextDue.map { $0 - time })
    }

    func list(named name: String) -> ReportedList? {
        let fields = Fields(ReportCalls.ListKeys.keys)
        return lists.compactMap { try? ReportedList(JSONBody(answer: $0, fields)) }.first { $0.name == name }
    }

    fileprivate var bytesWithoutPayments: Int {
        (balances + writtenProblems + lists).reduce(Self.frameBytes + open.count) { $0 + $1.count + 1 }
    }

    /// A signer that has gained a chain or a wallet has a new name, but still covers what it had.
    fileprivate func replaces(_ older: KeptReport) -> Bool {
        if signer == older.signer { return true }
        return caller == older.caller && !older.accounts.isEmpty && older.accounts.isStrictSubset(of: accounts)
    }
}

/// Decides which reports a gateway keeps. Each token has an equal share of the room, whatever the others send.
enum KeptReports {
    /// Less than a peer's response may have.
    static let mostBytes = 3 << 20
    static let mostPerSender = 16
    /// In milliseconds. The report of a monthly `send --node` lasts until the next one.
    static let lifetime: Int64 = 35 * 86_400_000

    /// - Parameter reports: newest first, like the result.
    static func keeping(_ reports: [KeptReport], at now: Int64) -> [KeptReport] {
        let bySender = Dictionary(grouping: reports.filter { now - $0.time < lifetime }, by: \.sender)
        return bySender.values.flatMap { fitting($0, into: mostBytes / bySender.count) }.sorted { $0.time > $1.time }
    }

    /// The oldest payments of the oldest reports go first, because balances and totals matter more.
    private static func fitting(_ reports: [KeptReport], into share: Int) -> [KeptReport] {
        var kept: [KeptReport] = []
        var room = share
        for report in reports where kept.count < mostPerSender && report.bytesWithoutPayments <= room {
            guard !kept.contains(where: { $0.replaces(report) }) else { continue }
            kept.append(report)
            room -= report.bytesWithoutPayments
        }
        for place in kept.indices {
            let payments = kept[place].payments.prefix { payment in
                room -= payment.count + 1
                return room >= 0
            }
            kept[place].payments = Array(payments)
        }
        return kept
    }
}
