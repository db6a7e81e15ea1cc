// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Something that members should know about valid rules, in whole sentences.
package enum RulesRemark: Equatable, Sendable {
    /// The rules probably don't do what their author meant.
    case warning(String)
    case note(String)

    /// Whether it is more than a note.
    package var isWarning: Bool {
        if case .warning = self { true } else { false }
    }

    /// The remark as it is shown.
    package var line: String {
        switch self {
        case .warning(let text): "Warning: \(text)"
        case .note(let text): "Note: \(text)"
        }
    }
}
