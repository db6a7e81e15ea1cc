// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// Lines with a label and a value. The values are aligned.
package struct LabelledLines {
    private var rows: [(label: String, value: String)] = []
    /// Longer labels are not aligned.
    private var widestLabel = Int.max

    /// Starts without lines.
    package init() {}

    /// Adds a line.
    package mutating func add(_ label: String, _ value: String) {
        rows.append((label, value))
    }

    /// Adds a line for each value. Only the first has the label.
    package mutating func add(_ label: String, all values: [String]) {
        for (index, value) in values.enumerated() { add(index == 0 ? label : "", value) }
    }

    /// Adds an empty line.
    package mutating func addGap() {
        rows.append(("", ""))
    }

    /// Adds a line without a label, aligned with the values.
    package mutating func addBelow(_ value: String) {
        rows.append(("", value))
    }

    /// The lines, without line ends.
    package var lines: [String] {
        let width = rows.map(\.label.displayWidth).filter { $0 <= widestLabel }.max() ?? 0
        return rows.map { $0.value.isEmpty ? $0.label : $0.label.padded(to: width) + "  " + $0.value }
    }
}

extension String {
    /// How many terminal columns the text takes.
    ///
    /// East Asian wide characters take two (Unicode Standard Annex 11). The word lists are in decomposed form (NFKD):
    /// combining marks, and the vowels and final consonants of a Hangul syllable, take none.
    package var displayWidth: Int {
        unicodeScalars.reduce(0) { $0 + Self.width(of: $1) }
    }

    /// The text, padded with spaces to a number of columns.
    package func padded(to columns: Int) -> String {
        self + String(repeating: " ", count: max(0, columns - displayWidth))
    }

    private static func width(of scalar: Unicode.Scalar) -> Int {
        switch scalar.value {
        case 0x1160...0x11FF, 0xD7B0...0xD7FF: return 0
        case 0x1100...0x115F, 0x2E80...0x303E, 0x3041...0x3096, 0x309B...0xA4CF, 0xAC00...0xD7A3, 0xF900...0xFAFF,
            0xFF01...0xFF60, 0x20000...0x3FFFD:
            return 2
        default:
            break
        }
        switch scalar.properties.generalCategory {
        case .nonspacingMark, .enclosingMark: return 0
        default: return 1
        }
    }
}

extension LabelledLines {
    package init(_ rows: [(label: String, text: String)]) {
        self.init()
        for (label, text) in rows { add(label, text) }
    }

    /// The screen of an operation, whose labels a caller can make long.
    package init(screen rows: [Statement]) {
        self.init(rows)
        widestLabel = Screen.labelColumns
        if Screen.isCut(rows) { add("CUT", "Part of what will be signed isn't shown. To see everything, add --whole.") }
    }
}
