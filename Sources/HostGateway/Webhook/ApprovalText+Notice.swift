// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

extension ApprovalText {
    /// A copy for notices, which names a known chain and groups thousands. Approvers sign the original.
    var forNotice: ApprovalText {
        let chain = knownChain
        var copy = self
        copy.summary = summary.compactMap { (line: Line) -> Line? in
            if let chain {
                let label = SummaryLabel(rawValue: line.label)
                if label == .chain { return nil }
                if label == .chainID { return Line(label: SummaryLabel.chain.rawValue, text: chain) }
            }
            return line.withThousands
        }
        return copy
    }

    /// `Base` for the line `8453 (Base)`. A caller can't imitate it, because a chain ID has no spaces or parentheses.
    private var knownChain: String? {
        guard let text = texts(.chainID).first else { return nil }
        let rest = text.drop { $0 != " " }
        guard rest.hasPrefix(" ("), rest.hasSuffix(")") else { return nil }
        return String(rest.dropFirst(2).dropLast())
    }
}
