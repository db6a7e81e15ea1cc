// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// An error in the settings, which prevents the start. Its description is one line for the operator.
package enum SettingsError: Error, Equatable {
    /// A value that its setting does not allow.
    case badValue(name: String, source: SettingsSource, value: String, allowed: String)
    /// The file that `CONFIG_FILE` names cannot be used.
    case unreadableFile(path: String, source: SettingsSource, fault: SettingsFileFault)
    /// An invalid line of that file, counted from 1.
    case badLine(path: String, line: Int, fault: SettingsLineFault)
}

extension SettingsError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .badValue(let name, let source, let value, let allowed):
            "\(name) is \"\(PrintableText(value))\" (\(source.phrase(for: name))), which is invalid; "
                + "allowed: \(allowed)"
        case .unreadableFile(let path, let source, let fault):
            "CONFIG_FILE is \"\(PrintableText(path))\" (\(source.phrase(for: "CONFIG_FILE"))); \(fault)"
        case .badLine(let path, let line, let fault):
            "\"\(PrintableText(path))\", line \(line): \(fault)"
        }
    }
}

extension SettingsSource {
    /// The source in words, for the setting of that name.
    fileprivate func phrase(for name: String) -> String {
        switch self {
        case .flag: "from the flag --\(String(name.lowercased().map { $0 == "_" ? "-" : $0 }))"
        case .environment: "from the environment"
        case .file(let path, let line): "from \"\(PrintableText(path))\", line \(line)"
        }
    }
}
