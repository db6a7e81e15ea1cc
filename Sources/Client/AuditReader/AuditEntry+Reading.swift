// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import Contract
import Intent
import Networks
package import SignedOperations

extension LoggedEntry {
    /// Reads a verified entry. This can't fail, so no signature is ever skipped.
    package init(_ entry: AuditEntry) {
        let event = entry.event
        let approver = event.kind == .approval ? EntryPhrase.approver(in: event.text) : nil
        self.init(entry.json, time: event.time, approver: approver)
    }

    /// Empty unless it's an entry of stops, which are from its ``payer``.
    package var stops: [PaymentStop] { stopsJSON.compactMap { PaymentStop(logged: $0) } }

    /// The wallet's name, and the mark of an imported key; nil if it has neither.
    package var walletWords: String? {
        let parts = [walletName.map { "wallet \(ForeignText.quoted($0))" }, isImported ? "IMPORTED key" : nil]
        let words = parts.compactMap(\.self)
        return words.isEmpty ? nil : words.joined(separator: ", ")
    }

    /// Whether texts or data were signed of which the log keeps only the hash.
    package var omitsContent: Bool {
        guard part == .signature || part == .actions, payer != nil else { return false }
        return signingKind != .transaction || movements.contains(where: \.omitsContent)
    }
}

extension Movement {
    fileprivate var omitsContent: Bool {
        switch action {
        case .call: tokenMethod == nil
        case .memo, .unread, .deploy, .delegate: true
        case .pay, .allow, .change, .stake, .unstake, .trust, .fee, .unknown: false
        }
    }
}

extension AuditEntry {
    /// Its first line for people. The log's text says `ethereum` for every EVM chain, so this names the chain.
    package func headline(payer: PayingAccount?) -> String {
        guard let payer, payer.chain == Network.ethereum.name else { return words }
        let stored = EntryPhrase.signed(onChain: payer.chain, walletDigits: "")
        return words.replacing(stored.text, with: EntryPhrase.signed(onChain: payer.chainWords, walletDigits: "").text)
    }
}

extension EntryPhrase {
    fileprivate static func approver(in text: String) -> String {
        let endings = [approved(withPasskey: false).text, approved(withPasskey: true).text]
        return String(text.dropLast(endings.first { text.hasSuffix($0) }?.count ?? 0))
    }
}
