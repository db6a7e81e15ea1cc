// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Logging
import TextFormats

/// The content of one log line.
struct LogRecord {
    let time: Moment
    let level: Logger.Level
    let label: String
    let message: String
    /// Sorted by their keys.
    let pairs: [LogPair]
}

extension LogRecord {
    init(time: Moment, level: Logger.Level, label: String, message: String, metadata: Logger.Metadata) {
        let pairs = metadata.map(LogPair.init).sorted { $0.key < $1.key }
        self.init(time: time, level: level, label: label, message: message, pairs: pairs)
    }
}

/// One fact of a log line.
package struct LogPair {
    var key: String
    let value: Logger.MetadataValue

    package init(_ key: String, _ value: Logger.MetadataValue) {
        self.key = key
        self.value = value
    }
}
