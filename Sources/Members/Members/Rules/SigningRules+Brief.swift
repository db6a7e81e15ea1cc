// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
import Networks
import RuleAnalysis
package import Rules
import TextFormats

extension SigningRules {
    /// ``page`` without the document's hashes and number, and with each rule in brief.
    package var briefPage: [Statement] {
        let names = annotated(Array(words.dropFirst(headWords.count).dropLast(ruleWords.count)))
        let rows = rules.enumerated().flatMap { index, rule -> [Statement] in
            [("\(RulePhrase.heading) \(index + 1)", "\(ForeignText.quoted(rule.name)): \(rule.sentence)")]
                + rule.statementsBeyondSentence.map { ("  \($0.label)", $0.text) }
        }
        return [("Valid until", Moment(milliseconds: validUntil).text)] + names + rows
    }
}

extension Rule {
    /// The sentence counts longer lists, and doesn't name their entries.
    private static let mostNamesInSentence = 3

    /// The conditions that ``sentence`` doesn't state.
    package var statementsBeyondSentence: [Statement] {
        splittingAllowlist(in: lines.filter { !isInSentence($0.label) }.map(\.statement))
    }

    private func isInSentence(_ label: RuleLine.Label) -> Bool {
        switch label {
        case .allows, .approvals: true
        case .callers: callers.names.count <= Self.mostNamesInSentence
        case .chain: kind.network?.relatives == nil
        case .chainIDs: (chainIDs.identifiers?.count ?? 0) <= Self.mostNamesInSentence
        case .budget: budgets.count <= Self.mostNamesInSentence
        case .contract, .method, .value, .tokens, .fee, .to, .memo, .also:
            isPartOfAnyTransaction(label) || isPartOfPayment(label)
        case .wallets, .recipients, .typedData, .domain, .multisig, .from, .programs, .argument, .mayCall,
            .toOwnWallets, .channels, .lifetime, .approvers, .passkeys:
            false
        }
    }

    /// "Sign ANY transaction" says that these have no limit.
    private func isPartOfAnyTransaction(_ label: RuleLine.Label) -> Bool {
        guard kind.permitsUnread, !kind.allowsTypedData else { return false }
        switch label {
        case .contract:
            let isNamedByLimit = !kind.transactions.isCall && !tokens.limit.entries.isEmpty
            return contract.address == nil && !isNamedByLimit
        case .method: return kind.transactions == .anyCall
        case .value: return coins.limit == .unlimited && budgets.isEmpty
        case .fee: return fee.limit == .unlimited && budgets.isEmpty
        case .to: return receivers.payees == nil
        case .memo: return true
        case .also:
            return features.permitted.subtracting(features.withoutWord) == [.authorizations, .blobs]
                && !features.permitsCancelling && !features.permitsBatches
        default: return false
        }
    }

    /// The sentence of a rule that only pays has its amounts.
    private func isPartOfPayment(_ label: RuleLine.Label) -> Bool {
        guard kind.allowed == [.sign(.transaction)], kind.transactions.isPayment else { return false }
        switch label {
        case .value, .tokens: return true
        case .method: return kind.transactions.isForTokens
        // The sentence has only names and symbols, which an earlier proposal can have given to any address.
        case .to: return receivers.payees == nil
        case .also:
            return features.permitsCancelling && features.permitted.isSubset(of: features.withoutWord)
                && !features.permitsBatches
        default: return false
        }
    }
}
