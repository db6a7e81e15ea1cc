// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The format of log lines.
package enum LogFormat: String, Sendable, CaseIterable {
    /// For people: words, then `key=value` pairs.
    case text
    /// For programs: one JSON object per line.
    case json

    /// `LOG_FORMAT`.
    package static let setting = Setting<LogFormat>(
        name: "LOG_FORMAT",
        summary: "The format of log lines",
        allowed: "text or json (case-insensitive)",
        defaultText: "text",
        parse: { LogFormat(rawValue: $0.lowercased()) }
    )
}

/// The lowest severity that is logged. The raw values are those of swift-log.
package enum LogLevel: String, Sendable, CaseIterable {
    case trace, debug, info, notice, warning, error, critical

    /// Reads a level in any case; `warn` is `warning`.
    package init?(text: some StringProtocol) {
        let word = text.lowercased()
        self.init(rawValue: word == "warn" ? "warning" : word)
    }
}

/// The level to log at: `LOG_LEVEL`, or `RUST_LOG` if that is not set.
package enum LogLevelSetting {
    /// `LOG_LEVEL`.
    package static let logLevel = Setting<LogLevel>(
        name: "LOG_LEVEL",
        summary: "The minimum severity to log",
        allowed: "trace, debug, info, notice, warning (or warn), error, critical (case-insensitive)",
        defaultText: "info",
        parse: { LogLevel(text: $0) }
    )

    /// `RUST_LOG`, which accepts any text.
    package static let rustLog = Setting<RustLog>(
        name: "RUST_LOG",
        summary: "The log level to use if LOG_LEVEL is not set; per-module directives are ignored",
        allowed: "any text; the first trace, debug, info, warn, error or off (critical) without a module name is used",
        parse: { RustLog($0) }
    )

    /// The level (`info` if nothing is set), and a warning to log once if a part of `RUST_LOG` has no effect.
    ///
    /// - Throws: ``SettingsError`` for a bad `LOG_LEVEL`; `RUST_LOG` never stops a start.
    package static func read(
        from reader: SettingsReader
    ) throws(SettingsError) -> (level: LogLevel, warning: String?) {
        if let level = try reader.optionalValue(logLevel) { return (level, nil) }
        guard let rustLog = try reader.optionalValue(rustLog) else { return (.info, nil) }
        let level = rustLog.level ?? .info
        guard rustLog.hasIgnoredPart else { return (level, nil) }
        return (level, "part of RUST_LOG was ignored; the log level is \(level.rawValue). Set LOG_LEVEL instead")
    }
}

/// The meaning of `RUST_LOG` for a process with a single log level.
package struct RustLog: Sendable, Equatable {
    /// The first level without a module; `nil` if there is none.
    package let level: LogLevel?
    /// Whether the text has other parts, which are ignored, such as `hyper=debug`.
    package let hasIgnoredPart: Bool

    /// Reads any text.
    package init(_ text: String) {
        var levels: [LogLevel] = []
        var hasIgnoredPart = false
        for part in text.split(separator: ",") {
            let words = part.split(whereSeparator: \.isWhitespace)
            if words.isEmpty { continue }
            if words.count == 1, let level = Self.level(words[0]) {
                levels.append(level)
            } else {
                hasIgnoredPart = true
            }
        }
        level = levels.first
        self.hasIgnoredPart = hasIgnoredPart || levels.count > 1
    }

    private static func level(_ word: Substring) -> LogLevel? {
        switch word.lowercased() {
        case "trace": .trace
        case "debug": .debug
        case "info": .info
        case "warn": .warning
        case "error": .error
        // This is the quietest level.
        case "off": .critical
        default: nil
        }
    }
}
