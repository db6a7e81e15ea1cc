// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import StructuredLog
import Testing

@Suite("log batch")
struct LogBatchTests {
    @Test("a line waits until the batch is written, and then reads like the logger's", arguments: LineFormat.allCases)
    func sameLine(format: LineFormat) throws {
        let pipe = try LogPipe()
        let logger = makeLogger(label: "l", level: .info, format: format, descriptor: pipe.writeEnd)
        var batch = LogBatch(for: logger)
        batch.add(.info, "used", [LogPair("caller", "two\nlines"), LogPair("level", "x")])
        #expect(pipe.drain().isEmpty)
        batch.write()
        batch.write()
        logger.info("used", metadata: ["level": "x", "caller": "two\nlines"])
        let lines = try pipe.lines().map { $0.drop { $0 != "Z" } }
        try #require(lines.count == 2)
        #expect(lines[0] == lines[1])
    }

    @Test("many lines arrive whole and in order, in writes that a pipe never splits")
    func manyLines() throws {
        let pipe = try LogPipe()
        var batch = LogBatch(for: makeLogger(label: "l", level: .info, format: .text, descriptor: pipe.writeEnd))
        var lines: [String] = []
        for number in 0..<500 {
            batch.add(.info, "used", [LogPair("number", "\(number)")])
            let written = try pipe.lines()
            #expect(written.reduce(0) { $0 + $1.utf8.count + 1 } <= 4096)
            lines += written
        }
        batch.write()
        let last = try pipe.lines()
        #expect(last.count < 100)
        #expect((lines + last).map { Int($0.split(separator: "=")[1]) } == Array(0..<500))
    }
}
