// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import LogGaps
import Protocol
import Quorum
package import TextFormats

/// How far a fleet's audit logs have been verified. It uses no clock: the numbers and hashes of signed entries show
/// whether a later reading continues it.
package struct LogPosition: Sendable {
    /// Where an entry was read.
    enum Source: Equatable, Sendable {
        /// An instance's own file, by its head.
        case original(file: String)
        case copy(peer: String)
    }

    private struct Run: Sendable {
        var numbers = RangeSet<Int>()
        /// These describe its last entry. The source is nil once no later entry is expected.
        var hash: [UInt8] = []
        var time: Int64 = 0
        var source: Source?
        /// These are known only if the position didn't have the run.
        var firstTime: Int64?
        var previous: [UInt8]?

        var count: Int { numbers.ranges.last?.upperBound ?? 0 }
    }

    /// Where the reading of each file continues, by its head. A wrong offset shows as a flaw or a gap.
    var offsets: [String: Int] = [:]
    /// The attested live keys, by their runs.
    var keys: [[UInt8]: QuorumPublicKey] = [:]
    private var runs: [[UInt8]: Run] = [:]

    /// The beginning of all logs.
    package init() {}

    /// Takes a verified entry.
    ///
    /// - Parameter source: nil for a checkpoint's entry, which stands for all earlier ones of its run.
    /// - Returns: whether it's new.
    mutating func add(_ entry: AuditEntry, from source: Source?) -> Bool {
        let (number, time) = (Int(min(entry.receipt.number, UInt64(Int.max - 1))), entry.event.time)
        var run = runs[entry.receipt.run] ?? Run(firstTime: time)
        let isNew = run.numbers.insert(number, within: 0..<Int.max)
        if source == nil, run.numbers.contains(0) { run.numbers.insert(contentsOf: 0..<number) }
        if number == 0, isNew { run.previous = entry.previous }
        run.firstTime = run.firstTime.map { min($0, time) }
        if number == run.count - 1 {
            run.hash = entry.receipt.hash
            run.time = time
            if case .original = source { run.source = source } else if isNew { run.source = source }
        }
        runs[entry.receipt.run] = run
        return isNew
    }

    /// Whether it includes the entry that an enclave has called its latest.
    func reaches(_ head: Receipt) -> Bool {
        guard let key = keys[head.run], head.isSigned(by: key) else { return false }
        return runs[head.run]?.numbers.contains(Int(clamping: head.number)) == true
    }

    /// Whether it has passed every entry that the other one has.
    package func includes(_ other: LogPosition) -> Bool {
        other.runs.allSatisfy { name, run in runs[name]?.count ?? 0 >= run.count }
    }

    /// Ends a reading. A reading that continues from here doesn't report the same gaps again.
    ///
    /// - Parameter originals: the heads of the files that instances still serve in full.
    /// - Returns: each place where entries are missing, or may be.
    mutating func close(originals: Set<String>) -> [LogGap] {
        let ends = Set(runs.values.map(\.hash) + [Receipt.noEntry])
        let followed = Set(runs.values.compactMap(\.previous))
        var gaps: [LogGap] = []
        for (name, run) in runs {
            let lacksStart = !run.numbers.contains(0) || run.previous.map(ends.contains) == false
            if lacksStart, let time = run.firstTime { gaps.append(.start(run: Hex.encode(name), firstTime: time)) }
            if let first = run.numbers.ranges.first, run.numbers.ranges.count > 1 {
                gaps.append(.entries(run: Hex.encode(name), firstNumber: Int64(first.upperBound)))
            }
            var source: Source?
            switch followed.contains(run.hash) ? nil : run.source {
            case .original(let file) where originals.contains(file): source = run.source
            case .original: gaps.append(.end(run: Hex.encode(name), lastTime: run.time))
            case .copy(let peer): gaps.append(.endOfCopy(peer: peer, lastTime: run.time))
            case nil: break
            }
            runs[name] = Run(numbers: RangeSet(0..<run.count), hash: run.hash, time: run.time, source: source)
            if followed.contains(run.hash) { keys[name] = nil }
        }
        return gaps.sorted(by: { $0.sentence < $1.sentence })
    }

    // MARK: As JSON

    /// As a signer's journal stores it.
    package var json: JSONValue {
        let written = runs.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { name, run -> JSONValue in
            let file: JSONValue? = if case .original(let head) = run.source { .string(head) } else { nil }
            return .fields([
                "run": .string(Hex.encode(name)), "count": .number(run.count), "hash": .string(Hex.encode(run.hash)),
                "time_ms": .number(run.time), "file": file, "key": keys[name].map { .string(Hex.encode($0.bytes)) },
            ])
        }
        let files = offsets.sorted { $0.key < $1.key }.map { head, offset in
            JSONValue.fields(["head": .string(head), "offset": .number(offset)])
        }
        return .fields(["runs": .array(written), "files": .array(files)])
    }

    /// nil if it's damaged.
    package init?(_ json: JSONValue) {
        guard case .array(let written) = json.member("runs"), case .array(let files) = json.member("files") else {
            return nil
        }
        for each in written {
            guard let name = each.text("run").flatMap(Hex.decode), let hash = each.text("hash").flatMap(Hex.decode),
                case .integer(let count) = each.member("count"), case .integer(let time) = each.member("time_ms")
            else { return nil }
            runs[name] = Run(
                numbers: RangeSet(0..<Int(clamping: count.magnitude)), hash: hash,
                time: Int64(clamping: time.magnitude), source: each.text("file").map(Source.original))
            guard let digits = each.text("key") else { continue }
            guard let bytes = Hex.decode(digits), let key = try? QuorumPublicKey(bytes) else { return nil }
            keys[name] = key
        }
        for each in files {
            guard let head = each.text("head"), case .integer(let offset) = each.member("offset") else { return nil }
            offsets[head] = Int(clamping: offset.magnitude)
        }
    }
}
