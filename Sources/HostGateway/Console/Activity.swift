// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import SignedOperations
import TextFormats

/// Recent signatures and their totals by day, for `GET /activity`. `renclave audit` has the exact figures.
struct Activity: Sendable {
    private static let mostDays = 14
    private static let mostSignatures = 50
    private static let mostSymbols = 32
    /// A repeat of an older transaction counts again.
    private static let mostCounted = 2048

    private struct Day: Sendable {
        var count = 0
        var totals: [String: Double] = [:]

        mutating func add(_ amount: Double, of symbol: String) {
            guard amount.isFinite, totals[symbol] != nil || totals.count < mostSymbols else { return }
            totals[symbol, default: 0] += amount
        }

        mutating func add(_ other: Day) {
            count += other.count
            for (symbol, amount) in other.totals { add(amount, of: symbol) }
        }

        mutating func remove(_ other: Day) {
            count = max(0, count - other.count)
            for (symbol, amount) in other.totals { totals[symbol] = totals[symbol].map { max(0, $0 - amount) } }
        }
    }

    /// What one transaction has added.
    private typealias Counted = (identifier: String, day: String, sums: Day)

    /// Tells this gateway from its peers.
    let gateway: String
    /// Earlier entries were not read.
    var since: Int64?
    private var days: [String: Day] = [:]
    /// Their lines, the oldest first.
    private var signatures: [(time: Int64, identifier: String?, line: [UInt8])] = []
    /// The last transactions, the oldest first.
    private var counted: ArraySlice<Counted> = []
    private var countedIdentifiers: Set<String> = []
    private var reader = SignatureReader()

    init(gateway: String) {
        self.gateway = gateway
    }

    /// Counts a line of the audit log.
    ///
    /// - Returns: its time; nil if it is no entry.
    @discardableResult
    mutating func add(line: [UInt8]) -> Int64? {
        guard let entry = LoggedEntry(line: line) else { return nil }
        if let signature = reader.add(entry) { add(signature, line: line) }
        return entry.time
    }

    private mutating func add(_ signature: SignedOperation, line: [UInt8]) {
        let time = signature.entry.time
        let day = String(Moment(milliseconds: time).rfc3339.prefix(10))
        var sums = Day(count: 1)
        for (amount, symbol) in signature.actions.compactMap(\.payment) { sums.add(amount, of: symbol) }
        let identifier = TransactionKey(of: signature.entry)?.text
        if let identifier {
            guard countedIdentifiers.insert(identifier).inserted else { return }
            counted.append((identifier, day, sums))
            if counted.count > Self.mostCounted { countedIdentifiers.remove(counted.removeFirst().identifier) }
        }
        days[day, default: Day()].add(sums)
        var line = line
        let earlier = signature.earlierEntries.flatMap(\.movements)
        if !earlier.isEmpty, let end = line.lastIndex(of: UInt8(ascii: "}")) {
            line.insert(contentsOf: ",\"earlier_actions\":\(earlier.count)".utf8, at: end)
        }
        signatures.append((time, identifier, line))
        trim()
    }

    /// Adds a peer's, without the transactions that both have signed.
    mutating func add(_ other: Activity) {
        since = [since, other.since].compactMap(\.self).max()
        let news = other.signatures.filter { $0.identifier.map(countedIdentifiers.contains) != true }
        var otherDays = other.days
        for one in other.counted where !countedIdentifiers.insert(one.identifier).inserted {
            otherDays[one.day]?.remove(one.sums)
        }
        for (name, day) in otherDays where day.count > 0 { days[name, default: Day()].add(day) }
        signatures = (signatures + news).sorted { $0.time < $1.time }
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
        for day in try body[keys.days] { days[try day[ConsoleCalls.Day.keys.day]] = try Self.sums(in: day) }
        for one in try body[keys.counted] ?? [] {
            try counted.append(
                (one[ConsoleCalls.Counted.identifier], one[ConsoleCalls.Day.keys.day], Self.sums(in: one)))
        }
        signatures = try body[keys.signatures].reversed().map { line in
            let entry = try LoggedEntry(line: line) ?? LoggedEntry(JSONValue(parsing: line), time: 0)
            return (entry.time, TransactionKey(of: entry)?.text, line)
        }
    }

    private static func sums(in body: JSONBody) throws -> Day {
        var day = Day(count: try body[ConsoleCalls.Day.keys.count])
        for total in try body[ConsoleCalls.Day.keys.totals] {
            let keys = ConsoleCalls.Total.keys
            day.add(Double(try total[keys.amount]) ?? 0, of: try total[keys.symbol])
        }
        return day
    }

    func json(isForPeer: Bool) -> [UInt8] {
        let keys = ConsoleCalls.Activity.keys
        var object = JSONObject(capacity: 16_384)
        object.write(keys.gateway, gateway)
        object.write(keys.since, since)
        object.write(keys.days, days.sorted { $0.key < $1.key }) { Self.write($1.value, of: $1.key, to: &$0) }
        object.write(keys.signatures, signatures.reversed().map(\.line))
        object.write(keys.counted, isForPeer ? Array(counted) : nil) { object, one in
            object.write(ConsoleCalls.Counted.identifier, one.identifier)
            Self.write(one.sums, of: one.day, to: &object)
        }
        return object.finished()
    }

    private static func write(_ sums: Day, of day: String, to object: inout JSONObject) {
        let keys = ConsoleCalls.Day.keys
        object.write(keys.day, day)
        object.write(keys.count, sums.count)
        object.write(keys.totals, sums.totals.sorted { $0.key < $1.key }) { object, total in
            object.write(ConsoleCalls.Total.keys.symbol, total.key)
            object.write(ConsoleCalls.Total.keys.amount, "\(total.value)")
        }
    }
}

extension Movement {
    /// What an action pays, in whole units; nil if it pays nothing, or an asset without a symbol.
    fileprivate var payment: (amount: Double, symbol: String)? {
        guard action.total == .signed, let units, let decimals, let symbol, let amount = Double("\(units)e-\(decimals)")
        else { return nil }
        return (amount, symbol)
    }
}

/// Reads the audit log only when a client asks, so that signatures cost nothing more. Each time it goes on where it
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
