// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Unicode.Scalar {
    /// False for characters that end a line, or that hide, move or reorder others.
    package var isVisible: Bool {
        // The Unicode tables are large, and most texts need none of their pages.
        if isASCII { return value >= 0x20 && value != 0x7F }
        return switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: false
        default: true
        }
    }
}
