// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
package import Rules
import TextFormats

extension SigningRules {
    /// ``page`` without the document's hashes and number, and with each rule in brief.
    package var briefPage: [Statement] {
        let names = page.prefix { $0.label != "Rule 1" }.filter {
            !["Rules", "Quorum key", "SHA-256"].contains($0.label)
        }
        let rows = rules.enumerated().flatMap { index, rule -> [Statement] in
            [("Rule \(index + 1)", "\(ForeignText.quoted(rule.name)): \(rule.sentence)")]
                + rule.statementsBeyondSentence.map { ("  \($0.label)", $0.text) }
        }
        return [("Valid until", Moment(milliseconds: validUntil).text)] + names + rows
    }
}

extension Rule {
    /// The sentence counts longer lists, and doesn't name their entries.
    private static let mostNamesInSentence = 3

    /// The conditions that ``sentence`` doesn't state. One that is unknown here is always among them.
    package var statementsBeyondSentence: [Statement] { statements.filter { !isInSentence($0) } }

    private func isInSentence(_ statement: Statement) -> Bool {
        switch statement.label {
        case "allows", "approvals": true
        case "callers": callers.names.count <= Self.mostNamesInSentence
        case "chain": statement.text == kind.network?.name
        case "chain ids": (chainIDs.identifiers?.count ?? 0) <= Self.mostNamesInSentence
        case "budget": budgets.count <= Self.mostNamesInSentence
        default: isPartOfAnyTransaction(statement) || isPartOfPayment(statement)
        }
    }

    /// "Sign ANY transaction" says that these have no limit.
    private func isPartOfAnyTransaction(_ statement: Statement) -> Bool {
        guard kind.permitsUnread, !kind.allowsTypedData else { return false }
        switch statement.label {
        case "contract", "method", "value", "fee", "to": return statement.text.hasPrefix("ANY")
        case "memo": return true
        case "also": return statement.text == "authorizations, blobs"
        default: return false
        }
    }

    /// The sentence of a rule that only pays has its amounts.
    private func isPartOfPayment(_ statement: Statement) -> Bool {
        guard kind.allowed == [.sign(.transaction)], kind.transactions.isPayment else { return false }
        switch statement.label {
        case "value", "tokens": return true
        case "method": return kind.transactions.isForTokens
        // The sentence has only names and symbols, which an earlier proposal can have given to any address.
        case "to": return receivers.payees == nil
        case "also":
            return features.permitsCancelling && features.permitted.isSubset(of: features.withoutWord)
                && !features.permitsBatches
        default: return false
        }
    }
}
