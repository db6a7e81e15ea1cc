// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import TextFormats

extension ApprovalText {
    /// A copy for display, with thousands separators in the summary's amounts. Approvers sign the original.
    package var withThousands: ApprovalText {
        var copy = self
        copy.summary = summary.map(\.withThousands)
        return copy
    }
}

extension ApprovalText.Line {
    /// A summary line for display. Don't use it for a detail, whose label a caller can choose.
    package var withThousands: ApprovalText.Line {
        guard let known = SummaryLabel(rawValue: label), known.beginsWithAmount else { return self }
        return ApprovalText.Line(label: label, text: text.withThousands)
    }
}
