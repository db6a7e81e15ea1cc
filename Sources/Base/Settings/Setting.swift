// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A setting: its name, its meaning, and the allowed values.
package struct Setting<Value: Sendable>: Sendable {
    /// The name in the environment and in the settings file, such as `HOST_PORT`.
    package let name: String
    /// One sentence without a full stop, for `--help`.
    package let summary: String
    /// What is allowed, for `--help` and for the message about a bad value.
    package let allowed: String
    /// The default as text; `nil` if there is none.
    package let defaultText: String?
    /// Reads a value; `nil` if the text is invalid. This also decides whether an empty text is allowed.
    package let parse: @Sendable (String) -> Value?

    package init(
        name: String,
        summary: String,
        allowed: String,
        defaultText: String? = nil,
        parse: @escaping @Sendable (String) -> Value?
    ) {
        self.name = name
        self.summary = summary
        self.allowed = allowed
        self.defaultText = defaultText
        self.parse = parse
    }

    /// The paragraph for `--help`: summary, what is allowed, the default, the name in the environment.
    package var help: String {
        let ending = defaultText.map { " Default: \($0)." } ?? ""
        return "\(summary). Allowed: \(allowed).\(ending) Environment: \(name)."
    }
}
