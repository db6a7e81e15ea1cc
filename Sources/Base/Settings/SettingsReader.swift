// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Where a value came from.
package enum SettingsSource: Sendable, Equatable {
    /// The command line.
    case flag
    /// The process's environment.
    case environment
    /// A line, counted from 1, of the file that `CONFIG_FILE` names.
    case file(path: String, line: Int)
}

/// The settings of a process. Flags override the environment, which overrides an optional file.
///
/// An invalid value is an error. It never falls back to the next source.
package struct SettingsReader: Sendable {
    /// The setting that names the file.
    package static let configFile = Setting<String>(
        name: "CONFIG_FILE",
        summary: "A file of NAME=value lines, used for settings that aren't set by a flag or an environment variable",
        allowed: "the path to a regular UTF-8 file of at most \(SettingsFile.maximumBytes) bytes",
        parse: { $0.isEmpty ? nil : $0 }
    )

    /// The text that applies for each name, and its source.
    private var entries: [String: SettingsEntry]

    /// Collects the three sources and reads the file, if one is named.
    ///
    /// - Parameters:
    ///   - flags: the command line, by the names of the settings.
    ///   - environment: the whole environment; unknown names in it are ignored.
    ///   - knownNames: every name that is allowed in the file, which both processes can share.
    /// - Throws: ``SettingsError`` if the file or a line of it cannot be used.
    package init(
        flags: [String: String], environment: [String: String], knownNames: Set<String>
    ) throws(SettingsError) {
        entries = environment.mapValues { SettingsEntry(saved: $0, source: .environment) }
        entries.merge(flags.mapValues { SettingsEntry(saved: $0, source: .flag) }) { _, flag in flag }
        guard let (path, source) = try find(Self.configFile) else { return }
        let lines: [String]
        do {
            lines = try SettingsFile.lines(of: SettingsFile.bytes(at: path))
        } catch {
            throw .unreadableFile(path: path, source: source, fault: error)
        }
        entries.merge(try SettingsLines.entries(in: lines, path: path, knownNames: knownNames)) { winner, _ in winner }
    }

    /// The value of a setting, or `defaultValue` if no source has one.
    ///
    /// - Throws: ``SettingsError/badValue(name:source:value:allowed:)``.
    package func value<V>(_ setting: Setting<V>, default defaultValue: V) throws(SettingsError) -> V {
        try optionalValue(setting) ?? defaultValue
    }

    /// The value of a setting, `nil` if no source has one.
    ///
    /// - Throws: ``SettingsError/badValue(name:source:value:allowed:)``.
    package func optionalValue<V>(_ setting: Setting<V>) throws(SettingsError) -> V? {
        try find(setting)?.value
    }

    private func find<V>(_ setting: Setting<V>) throws(SettingsError) -> (value: V, source: SettingsSource)? {
        guard let entry = entries[setting.name] else { return nil }
        guard let value = setting.parse(entry.text) else {
            throw .badValue(name: setting.name, source: entry.source, value: entry.text, allowed: setting.allowed)
        }
        return (value, entry.source)
    }
}

/// The text of a setting, and its source.
struct SettingsEntry: Sendable, Equatable {
    let text: String
    let source: SettingsSource
}

extension SettingsEntry {
    /// Removes the byte order mark and the final line ends that a value from a file has, such as a mounted secret.
    fileprivate init(saved text: String, source: SettingsSource) {
        var scalars = text.unicodeScalars[...]
        if scalars.first == "\u{FEFF}" { scalars.removeFirst() }
        while let last = scalars.last, last == "\n" || last == "\r" { scalars.removeLast() }
        self.init(text: String(scalars), source: source)
    }
}
