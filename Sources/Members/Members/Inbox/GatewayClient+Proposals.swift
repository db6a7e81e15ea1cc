// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
import GatewayAccess
import Primitives
package import Quorum
import QuotedText
import RuleAnalysis
package import Rules
package import Session
import TextFormats

extension GatewayClient {
    /// The proposals, unchecked.
    package func proposals() async throws(CommandFailure) -> [RulesProposal] {
        let answer = try await call(ProposalCalls.list)
        return try answer.read(ProposalCalls.list, from: address) { body throws(RequestError) in
            try body[ProposalCalls.proposals].map(RulesProposal.init)
        }
    }

    /// Puts rules into the inbox.
    ///
    /// - Parameters:
    ///   - current: the rules that they replace; nil if none are proven.
    ///   - warnings: sentences for the top of the summary, where they are never cut off.
    /// - Returns: the proposal, as the gateway reports it.
    package func propose(
        _ rules: SigningRules, replacing current: SigningRules?, by name: String, note: String?,
        warnings: [String] = [], under manifest: CheckedManifest
    ) async throws(CommandFailure) -> RulesProposal {
        let keys = RulesProposal.Keys.keys
        var object = JSONObject()
        object.write(keys.document, String(decoding: rules.bytes, as: UTF8.self))
        object.write(keys.proposer, name)
        object.write(keys.note, note)
        let changes = current.map { Self.summary(of: rules.changes(from: $0, quote: \.quoted), after: warnings) }
        let allNew = RulesProposal.Change(
            "No earlier rules could be verified, so all of this is new", permitsMore: true)
        object.write(keys.changes, changes ?? [allNew]) { $1.write(to: &$0) }
        object.write(keys.needed, manifest.manifestSet.threshold)
        return try await send(object.finished(), to: ProposalCalls.propose)
    }

    /// Sends a member's approval of a proposal, and of its grant.
    package func approve(
        proposal rules: SigningRules, with approval: RulesApproval, grant: SignedText?
    ) async throws(CommandFailure) -> RulesProposal {
        var object = JSONObject()
        object.write(RulesProposal.Keys.keys.identifier, rules.proposalIdentifier)
        approval.write(to: &object)
        if let grant { object.write(ProposalCalls.grant) { grant.write(to: &$0) } }
        return try await send(object.finished(), to: ProposalCalls.approve)
    }

    /// Closes a proposal.
    package func drop(
        _ proposal: RulesProposal, by name: String, reason: String
    ) async throws(CommandFailure) -> RulesProposal {
        var object = JSONObject()
        object.write(RulesProposal.Keys.keys.identifier, proposal.identifier)
        object.write(RulesProposal.Drop.Keys.keys.name, name)
        object.write(InboxCalls.reason, reason)
        return try await send(object.finished(), to: ProposalCalls.drop)
    }

    private func send(_ body: [UInt8], to call: Call) async throws(CommandFailure) -> RulesProposal {
        try await self.call(call, body).read(call, from: address, RulesProposal.init)
    }

    /// A line for each sentence, and for each line that goes or comes.
    private static func summary(of changes: [RuleChange], after warnings: [String]) -> [RulesProposal.Change] {
        func line(_ text: String, permitsMore: Bool) -> RulesProposal.Change {
            var text = TerminalText.printable(text)
            let mark = " (CUT)"
            guard text.utf8.count > RulesProposal.changeBytes else {
                return RulesProposal.Change(text, permitsMore: permitsMore)
            }
            text = text.cut(toScalars: RulesProposal.changeBytes)
            while text.utf8.count + mark.utf8.count > RulesProposal.changeBytes { text.removeLast() }
            return RulesProposal.Change(text + mark, permitsMore: permitsMore)
        }
        var all = warnings.map { line($0, permitsMore: true) }
        // A long list of recipients must not push the other changes out.
        let fits = all.count + changes.map { 1 + $0.lines.count }.reduce(0, +) <= RulesProposal.mostChanges
        for change in changes {
            all.append(line(change.text, permitsMore: change.permitsMore))
            for sign in [RuleChange.Phrase.removed, .added].map(\.rawValue) {
                var texts = change.lines.filter { $0.label == sign }.map(\.text)
                if !fits, texts.count > 4 {
                    texts = texts.prefix(3) + ["\(texts.count - 3) \(RuleChange.Phrase.moreLines.rawValue)"]
                }
                all += texts.map { line("\(sign) \($0)", permitsMore: false) }
            }
        }
        guard all.count > RulesProposal.mostChanges else { return all }
        let rest = all.dropFirst(RulesProposal.mostChanges - 1)
        let end = line(
            "\(rest.count) \(RuleChange.Phrase.moreLines.rawValue)", permitsMore: rest.contains(where: \.permitsMore))
        return all.prefix(RulesProposal.mostChanges - 1) + [end]
    }
}

extension SigningRules {
    /// The id that these rules have as a proposal.
    package var proposalIdentifier: [UInt8] { Array(hash.prefix(16)) }
}

extension RulesProposal {
    /// The SHA-256 of the document.
    package var hash: [UInt8] { SHA256.digest(Array(document.utf8)) }

    /// Whether the id is the hash of the document, and so stands for it.
    package var isNamedByItsDocument: Bool { hash.starts(with: identifier) }

    /// The rules that the id stands for. They may have ended.
    package func rules(under manifest: CheckedManifest) throws(CommandFailure) -> SigningRules {
        guard isNamedByItsDocument else {
            throw .failed(
                "The rules that the gateway returned don't match the proposal ID \(name). Nothing was signed.",
                hint: "Do not trust this gateway. Tell the members.")
        }
        return try CommandFailure.explaining {
            let rules = try SigningRules(Array(document.utf8))
            try rules.require(quorumKey: manifest.quorumKey.fingerprint, namespace: manifest.manifest.namespace.name)
            return rules
        }
    }

    /// The same, checked as a file is before a member approves it.
    package func draft(
        under manifest: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) -> SigningRules {
        try SigningRules.draft(rules(under: manifest).bytes, under: manifest, in: session)
    }
}

extension [RulesProposal] {
    /// The proposal whose id begins with these digits, in lower case; nil if no id does.
    package func proposal(beginningWith digits: String) throws(CommandFailure) -> RulesProposal? {
        let found = filter { $0.name.hasPrefix(digits) }
        guard found.count <= 1 else { throw .severalIdentifiers(beginningWith: digits) }
        return found.first
    }
}
