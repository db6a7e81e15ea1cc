// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// Recent signatures and their totals by day, for a chart. `renclave audit` has the exact and verified figures.
struct Activity: Sendable {
    private static let mostDays = 14
    private static let mostSignatures = 50
    private static let mostSymbols = 32

    private struct Day: Sendable {
        var count = 0
        var totals: [String: Double] = [:]

        mutating func add(_ amount: Double, of symbol: String) {
            guard amount.isFinite, totals[symbol] != nil || totals.count < mostSymbols else { return }
            totals[symbol, default: 0] += amount
        }
    }

    /// Tells this gateway from its peers.
    let gateway: String
    /// Earlier entries were not read.
    var since: Int64?
    private var days: [String: Day] = [:]
    /// Their lines, the oldest first.
    private var signatures: [(time: Int64, line: [UInt8])] = []

    init(gateway: String) {
        self.gateway = gateway
    }

    /// Counts a line of the audit log.
    ///
    /// - Returns: its time; nil if it is no entry.
    @discardableResult
    mutating func add(line: [UInt8]) -> Int64? {
        guard let entry = try? JSONValue(parsing: line), let time = entry.time else { return nil }
        let kind = entry.text("kind")
        guard kind == "signature" || kind == "actions" else { return time }
        let day = String(Moment(milliseconds: time).rfc3339.prefix(10))
        if case .array(let actions) = entry.member("intent")?.member("actions") {
            for (amount, symbol) in actions.compactMap(\.payment) { days[day, default: Day()].add(amount, of: symbol) }
        }
        if kind == "signature" {
            days[day, default: Day()].count += 1
            signatures.append((time, line))
        }
        trim()
        return time
    }

    /// Adds a peer's.
    mutating func add(_ other: Activity) {
        since = [since, other.since].compactMap(\.self).max()
        for (name, day) in other.days {
            days[name, default: Day()].count += day.count
            for (symbol, amount) in day.totals { days[name]?.add(amount, of: symbol) }
        }
        signatures = (signatures + other.signatures).sorted { $0.time < $1.time }
        trim()
    }

    private mutating func trim() {
        while days.count > Self.mostDays, let oldest = days.keys.min() { days[oldest] = nil }
        signatures.removeFirst(max(0, signatures.count - Self.mostSignatures))
    }
}

// MARK: As JSON

extension Activity {
    init(answer: [UInt8]) throws {
        let (body, keys) = (try JSONBody(answer: answer, ConsoleCalls.activity), ConsoleCalls.Activity.keys)
        gateway = try body[keys.gateway]
        since = try body[keys.since]
        for written in try body[keys.days] {
            var day = Day(count: try written[ConsoleCalls.Day.keys.count])
            for total in try written[ConsoleCalls.Day.keys.totals] {
                let keys = ConsoleCalls.Total.keys
                day.add(Double(try total[keys.amount]) ?? 0, of: try total[keys.symbol])
            }
            days[try written[ConsoleCalls.Day.keys.day]] = day
        }
        signatures = try body[keys.signatures].reversed().map { (try JSONValue(parsing: $0).time ?? 0, $0) }
    }

    var json: [UInt8] {
        let keys = ConsoleCalls.Activity.keys
        var object = JSONObject(capacity: 16_384)
        object.write(keys.gateway, gateway)
        object.write(keys.since, since)
        object.write(keys.days, days.sorted { $0.key < $1.key }) { object, day in
            let keys = ConsoleCalls.Day.keys
            object.write(keys.day, day.key)
            object.write(keys.count, day.value.count)
            object.write(keys.totals, day.value.totals.sorted { $0.key < $1.key }) { object, total in
                object.write(ConsoleCalls.Total.keys.symbol, total.key)
                object.write(ConsoleCalls.Total.keys.amount, "\(total.value)")
            }
        }
        object.write(keys.signatures, signatures.reversed().map(\.line))
        return object.finished()
    }
}

extension JSONValue {
    fileprivate func text(_ name: String) -> String? {
        if case .string(let text) = member(name) { text } else { nil }
    }

    private func number(_ name: String) -> UInt64? {
        if case .integer(let number) = member(name) { number.uint64 } else { nil }
    }

    fileprivate var time: Int64? { number("time_ms").flatMap { $0 < 1 << 47 ? Int64($0) : nil } }

    /// What an action pays, in whole units; nil if it pays nothing, or an asset without a symbol.
    fileprivate var payment: (amount: Double, symbol: String)? {
        guard ["pay", "call", "deploy"].contains(text("action")), let digits = text("amount"),
            let decimals = number("decimals"), let symbol = text("symbol"),
            let amount = Double("\(digits)e-\(decimals)")
        else { return nil }
        return (amount, symbol)
    }
}

/// Reads the audit log only when a console asks, so that signatures cost nothing more. Each time it goes on where it
/// has stopped.
actor ActivityReader {
    /// Of a longer stretch, only the end is read.
    private static let mostBytes = 16 << 20
    private static let partBytes = 256 << 10

    private let file: AuditFile?
    private var place = 0
    private var sums = Activity(gateway: "\(UInt64.random(in: 0...UInt64.max))")

    init(_ file: AuditFile?) {
        self.file = file
    }

    func activity() -> Activity {
        guard let file, case let end = file.byteCount else { return sums }
        var hasSkipped = end - place > Self.mostBytes
        if hasSkipped { (place, sums) = (end - Self.mostBytes, Activity(gateway: sums.gateway)) }
        while place < end {
            let bytes = file.read(place..<min(end, place + Self.partBytes))
            guard let last = bytes.lastIndex(of: UInt8(ascii: "\n")) else { break }
            for line in bytes[..<last].split(separator: UInt8(ascii: "\n")) {
                guard let time = sums.add(line: Array(line)), hasSkipped else { continue }
                (sums.since, hasSkipped) = (time, false)
            }
            place += last + 1
        }
        return sums
    }
}
