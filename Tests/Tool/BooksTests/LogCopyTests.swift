// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Dispatch
import FoundationEssentials
import ProcessKit
import Protocol
import Session
import Testing
import TextFormats
import Timing

@testable import Signer
@testable import VerifiedLog

/// One run of ten entries, a second apart. The log is rotated at entry 5, and entries 7 and 8 are a batch.
private func run() throws -> [AuditEntry] {
    var entries: [AuditEntry] = []
    for number in 0..<10 {
        let event = AuditEvent(number % 5 == 0 ? .start : .signature, at: 1000 * Int64(number + 1), "")
        let lines = EntryLines(
            event.fields, run: Array(repeating: 1, count: 16), number: UInt64(number),
            previous: entries.last?.receipt.hash ?? Receipt.noEntry)
        let signature = [UInt8](repeating: 1, count: number == 7 ? 0 : 64)
        entries.append(try #require(AuditEntry(line: Array(lines.text(signature: signature).dropLast()))))
    }
    return entries
}

private func lines(_ entries: some Sequence<AuditEntry>) -> [UInt8] { entries.flatMap { $0.line + [10] } }

@Suite("the signer's copy of the audit log")
struct LogCopyTests {
    private let directory: TemporaryDirectory
    private let log: [AuditEntry]

    init() throws {
        directory = try TemporaryDirectory()
        log = try run()
    }

    /// As after a restart.
    private var copy: LogCopy { LogCopy(folder: directory.file("audit"), leastFreeBytes: 0) }

    private func files() throws -> [[UInt8]] { try copy.paths.map { Array(try Data(contentsOf: URL(filePath: $0))) } }

    /// - Returns: whether the reading could continue an earlier one.
    @discardableResult
    private func read(_ pages: ArraySlice<AuditEntry>...) throws -> Bool {
        let writer = try #require(try copy.openWriter())
        defer { writer.close() }
        var position = writer.position
        let continues = !LogPosition().includes(position)
        for page in pages {
            writer.add(Array(page))
            for entry in page { _ = position.add(entry, from: nil) }
        }
        writer.markAsCurrent(at: Moment(milliseconds: 60_000), continuingFrom: position)
        #expect(writer.failure == nil)
        return continues
    }

    @Test("it has each entry once, byte for byte, and begins a file where the log does")
    func whole() throws {
        try read(log[..<3])
        #expect(try read(log[1..<7], log[3...]))
        #expect(try files() == [lines(log[..<5]), lines(log[5...])])
        let report = try #require(try LogCopyReport(of: copy.folder))
        #expect(!report.lacksEarlierEntries && report.completeSince == 1000 && report.currentAt == 60_000)
    }

    @Test("it drops the half of a batch that a crash has left, and continues", arguments: [0, 40])
    func torn(bytesOfNextLine: Int) throws {
        try read(log[..<7])
        try Data(lines(log[5...7]) + log[8].line.prefix(bytesOfNextLine)).write(to: URL(filePath: copy.paths[1]))
        try read(log[7...])
        #expect(try files() == [lines(log[..<5]), lines(log[5...])])
    }

    @Test("it reads from the beginning after a file was damaged, and replaces that")
    func damaged() throws {
        try read(log[...])
        try Data("damage\n".utf8).write(to: URL(filePath: copy.paths[0]))
        #expect(try !read(log[...]))
        #expect(try files() == [lines(log[..<5]), lines(log[5...])])
    }

    @Test("it says from when it's complete if earlier entries were archived", arguments: [0, 3])
    func late(earlierCount: Int) throws {
        try read(log[..<earlierCount], log[5...])
        let report = try #require(try LogCopyReport(of: copy.folder))
        #expect(report.lacksEarlierEntries && report.completeSince == 6000)
    }

    @Test("it leaves out entries before the first start, which no reader could verify")
    func unstarted() throws {
        try read(log[5...], log[3..<5])
        #expect(try files() == [lines(log[5...])])
    }

    @Test("only one writer has it at a time")
    func locked() throws {
        let writer = try #require(try copy.openWriter())
        #expect(try copy.openWriter() == nil)
        writer.close()
        try read(log[...])
    }

    @Test("it stops while the journal still has room, and before the journal's own alert")
    func full() throws {
        #expect(throws: CommandFailure.self) { _ = try LogCopy(folder: copy.folder, leastFreeBytes: .max).openWriter() }
        #expect(copy.paths.isEmpty)
        let disks: [Int64] = [1 << 30, 10 << 30, 1 << 40]
        let reserves: [Int64] = [512 << 20, 1 << 30, 4 << 30]
        #expect(disks.map(LogCopy.reserve) == reserves)
    }

    @Test("a disk that hangs is noticed, holds up no task that is cancelled, and later continues")
    func hung() async throws {
        let (disk, gate) = (LogCopyDisk(copy), DispatchSemaphore(value: 0))
        let block: @Sendable () -> Void = { gate.wait() }
        let waiting = Task { try await disk.run(block) }
        waiting.cancel()
        await #expect(throws: CancellationError.self) { try await waiting.value }
        #expect(disk.unfinishedJob == 0)
        gate.signal()
        #expect(try await disk.open() != nil)
        try await disk.add(log)
        let outcome = try #require(await disk.close(currentAt: nil, continuingFrom: nil))
        #expect(outcome.failure == nil && disk.unfinishedJob == nil)
        #expect(try files() == [lines(log[..<5]), lines(log[5...])])
    }

    @Test("readings that wait for the disk are dropped before they fill the memory, and leave a mark")
    func backlog() {
        var (backlog, reading) = (CopyBacklog(), SharedReading(from: LogPosition()))
        reading.add(log)
        backlog.add(reading, at: Moment(milliseconds: 0))
        let first = backlog.takeAll().map { $0.reading.entries?.count }
        for _ in 0...SharedReading.mostBytes / reading.byteCount { backlog.add(reading, at: Moment(milliseconds: 0)) }
        let last = backlog.takeAll().map { $0.reading.entries?.count }
        #expect(first == [10] && last == [nil])
    }

    @Test("the signer reads for it only if the journal's readings don't serve it")
    func schedule() {
        var schedule = CopySchedule()
        let start = SystemClock().instant
        #expect(schedule.isReadingDue(at: start))
        schedule.recordSharedReading(at: start)
        #expect(!schedule.isReadingDue(at: start + .seconds(121)) && schedule.isReadingDue(at: start + .seconds(150)))
        schedule.recordMissedReading()
        #expect(schedule.isReadingDue(at: start))
        schedule.recordOwnReading(isWhole: true, from: start, to: start)
        #expect(!schedule.isReadingDue(at: start + .seconds(9)) && schedule.isReadingDue(at: start + .seconds(10)))
    }

    @Test("the rules are fetched until two fetches have followed a change")
    func records() {
        var (schedule, now) = (CopySchedule(), SystemClock().instant)
        schedule.recordChange()
        for hasSucceeded in [true, false, true] {
            #expect(schedule.recordsDue(at: now) == .changesAndRules)
            schedule.record(.changesAndRules, hasSucceeded: hasSucceeded, at: now)
            now += .seconds(60)
        }
        #expect(schedule.recordsDue(at: now) == .none && schedule.recordsDue(at: now + .seconds(600)) == .changes)
    }
}
