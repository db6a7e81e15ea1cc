// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Session
import TextFormats

/// A finding about the logs or the rules that a ``Checkpoint`` can remember.
///
/// The file stores a finding's text as its identity, so these texts are a format. If one changes, a finding that
/// someone has acknowledged is reported again.
package enum StoredFinding: Sendable {
    /// With the text of the entry that loaded them.
    case missingRules(entry: String)
    /// With the time of the last signature, so that an acknowledgment lasts only until the next one.
    case chainWithoutNode(name: String, word: String, lastSignature: Int64?)
    case unsupportedChain(String, lastSignature: Int64)
    case unreadableCharge
    case exceededBudget(String, time: Int64, signed: String, limit: String)
    case unknownLimit(budget: String, time: Int64)
    /// A line that failed verification, as the log's reader describes it.
    case flawedLine(String, mayBeHarmless: Bool)
    /// A log that was lost or begins late, as the log's reader describes it.
    case partialLog(String)

    fileprivate var kind: Finding.Kind {
        switch self {
        case .exceededBudget: .unexplained
        case .flawedLine(_, let mayBeHarmless): mayBeHarmless ? .uncheckable : .unexplained
        case .chainWithoutNode: .doubtful
        case .missingRules, .unsupportedChain, .unreadableCharge, .unknownLimit, .partialLog: .uncheckable
        }
    }

    fileprivate var text: String {
        switch self {
        case .missingRules(let entry):
            return "The evidence is missing rules: the enclave \(entry). Add them with --rules."
        case .chainWithoutNode(let name, let word, let time):
            let last = time.map { " Its last signature is from \(Moment(milliseconds: $0).text)." }
            return "Your wallets were used on \(name), which has no node.\(last ?? "") Add --node \(word)=URL."
        case .unsupportedChain(let name, let time):
            return "The log has signatures for \(name), the last at \(Moment(milliseconds: time).text). Only EVM "
                + "chains, Solana and Tron are compared."
        case .unreadableCharge:
            return "The log has a charge to a budget that this release can't read. Run the check again with a newer "
                + "release."
        case .exceededBudget(let name, let time, let signed, let limit):
            return "At \(Moment(milliseconds: time).text), \(signed) was signed within the window of the budget "
                + "\(name.quoted), which allows \(limit). Check whether the members approved a new grant based on a "
                + "truncated audit log."
        case .unknownLimit(let name, let time):
            return "The limit of the budget \(name.quoted) at \(Moment(milliseconds: time).text) is unknown, because "
                + "the logs don't include the entry that loaded its rules, or those rules aren't available."
        case .flawedLine(let text, _), .partialLog(let text):
            return text
        }
    }
}

extension Finding {
    /// A finding that later runs need not report again once it is settled.
    package init(_ stored: StoredFinding) {
        self.init(stored.kind, stored.text)
        if case .chainWithoutNode(_, let word, _) = stored { chain = word }
    }
}
