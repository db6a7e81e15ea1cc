// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

extension ApprovalText {
    /// The summary lines that begin with an amount.
    private static let amountLabels: Set<String> = ["Pay", "Allow", "Change", "Stake", "In all", "Largest", "Total"]

    /// A copy for notices, which names a known chain and groups thousands. Approvers sign the original.
    var forNotice: ApprovalText {
        let chain = knownChain
        var copy = self
        copy.summary = summary.compactMap { (line: Line) -> Line? in
            if let chain {
                if line.label == "Chain" { return nil }
                if line.label == "Chain id" { return Line(label: "Chain", text: chain) }
            }
            guard Self.amountLabels.contains(line.label) else { return line }
            return Line(label: line.label, text: line.text.withLeadingAmountGrouped)
        }
        return copy
    }

    /// `Base` for the line `8453 (Base)`. A caller can't imitate it, because a chain ID has no spaces or parentheses.
    private var knownChain: String? {
        guard let text = summary.first(where: { $0.label == "Chain id" })?.text else { return nil }
        let rest = text.drop { $0 != " " }
        guard rest.hasPrefix(" ("), rest.hasSuffix(")") else { return nil }
        return String(rest.dropFirst(2).dropLast())
    }
}

extension String {
    /// Turns `20000.5 USDC` into `20,000.5 USDC`. A text that doesn't begin with an amount stays as it is.
    var withLeadingAmountGrouped: String {
        let whole: Substring = prefix { $0.isASCII && $0.isNumber }
        let rest = self[whole.endIndex...]
        guard rest.hasPrefix(" ") || rest.hasPrefix(".") else { return self }
        var grouped = ""
        for (place, digit) in whole.enumerated() {
            if place > 0, (whole.count - place).isMultiple(of: 3) { grouped += "," }
            grouped.append(digit)
        }
        return grouped + String(rest)
    }
}
