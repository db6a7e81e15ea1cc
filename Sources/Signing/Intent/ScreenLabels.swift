// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension DetailLabel {
    /// A line with this label.
    package func row(_ text: String) -> Statement { (rawValue, text) }
}

extension ScreenPhrase: FixedPhrase {}

/// A line of a summary. Unlike a ``Statement``, it can't have a label that readers haven't classified.
struct SummaryRow {
    let statement: Statement

    init(_ label: SummaryLabel, _ text: String) {
        statement = (label.rawValue, text)
    }
}
