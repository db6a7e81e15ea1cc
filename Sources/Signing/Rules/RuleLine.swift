// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// One line in the description of a rule.
package struct RuleLine: Sendable {
    /// What the line is about. The stamps of pending requests cover these words.
    package enum Label: String, CaseIterable, Sendable {
        case callers, wallets, allows, chain, recipients, domain, contract, multisig, from, method, programs, also
        case argument, memo, to, channels, value, tokens, fee, budget, lifetime, approvals, approvers, passkeys
        case chainIDs = "chain ids"
        case typedData = "typed data"
        case mayCall = "may call"
        case toOwnWallets = "to own wallets"
    }

    package let label: Label
    package let text: String

    init(_ label: Label, _ text: String) {
        self.label = label
        self.text = text
    }

    /// The line for a screen.
    package var statement: Statement { (label.rawValue, text) }
}

/// The words in capitals with which ``Rule/sentence`` marks what a rule leaves open. The console looks for them.
package enum RuleMark: String, FixedPhrase {
    case any = "ANY"
    case anyAmount = "ANY amount"
    case anyone = "ANYONE"
    case unread = "UNREAD"
    case whatever = "WHATEVER"
    case phrase = "PHRASE"
    case handOver = "HAND OVER"
    case uncounted = "UNCOUNTED"
    case otherChains = "OTHER CHAINS"
    case others = "OTHERS"
}

/// The other words by which the console finds its way through the description of the rules, or through a refusal.
package enum RulePhrase: String, FixedPhrase {
    /// With a number, the label of a rule's first line.
    case heading = "Rule"
    /// The label of a rule's sentence.
    case inShort = "in short"
    case atMost = "at most"
    case fieldPointer = "See the rule's"
}
