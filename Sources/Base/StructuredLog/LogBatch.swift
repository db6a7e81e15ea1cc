// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Logging
import TextFormats

/// Collects the lines of frequent events, so that many share one system call.
package struct LogBatch {
    private let logger: Logger
    /// nil for a logger of another kind, which gets each line at once.
    private let handler: StructuredLogHandler?
    private var lines: [UInt8] = []

    package init(for logger: Logger) {
        self.logger = logger
        handler = logger.handler as? StructuredLogHandler
    }

    /// Adds a line, whatever the logger's level and metadata are.
    ///
    /// - Parameter pairs: sorted by their keys.
    package mutating func add(_ level: Logger.Level, _ message: String, _ pairs: [LogPair]) {
        guard let handler else {
            let metadata = Logger.Metadata(pairs.map { ($0.key, $0.value) }) { $1 }
            return logger.log(level: level, "\(message)", metadata: metadata)
        }
        let record = LogRecord(time: .now, level: level, label: handler.label, message: message, pairs: pairs)
        let line = LogLine(record, format: handler.format)
        if lines.count + line.bytes.count > LogLine.maximumBytes { write() }
        lines += line.bytes
    }

    /// Writes the lines that wait.
    package mutating func write() {
        guard !lines.isEmpty else { return }
        handler?.descriptor.write(lines)
        lines.removeAll(keepingCapacity: true)
    }
}
