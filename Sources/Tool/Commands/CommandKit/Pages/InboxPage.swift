// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
import InboxLists
import Intent
import Members
import Networks
import Protocol
package import Quorum
package import Rules
import TextFormats

/// Entries of the inbox for a person. A hostile gateway can put anything into any part of one. So only the tool's own
/// headings begin at the left edge, and all else is escaped, indented, and broken before the terminal would break it.
package struct InboxPage {
    private static let indent = "  "
    private static let stateHeading = "State, reported by the gateway"

    package private(set) var lines: [String] = []
    private let width: Int

    package init(for output: CommandOutput) {
        width = max(output.width ?? 100, 40)
    }

    /// Adds an entry as the list shows it.
    package mutating func addOverview(of entry: InboxEntry) {
        let text = entry.text
        var rows = PaymentBrief(entry).map { Self.overview(of: $0, in: text) } ?? Self.overview(of: text)
        let identifier = text.paymentID.map { ", with the ID \(ForeignText.quoted($0))" } ?? ""
        rows.append(("Caller", "\(text.caller), under the rule \"\(text.rule)\"\(identifier)"))
        if let note = text.note { rows.append(("Caller's note", note.readableQuote)) }
        if let cause = entry.because { rows.append(("Held because", cause.text)) }
        rows += entry.highlightRows
        rows += Self.progress(of: entry)
        if let warning = entry.warning { rows.append(("WARNING", warning)) }
        if !entry.isNamedByItsText {
            rows.append(("WARNING", "The ID doesn't match this text. Do not trust this gateway."))
        }
        addGap()
        add("\(entry.name)  \(entry.state.rawValue)", rows)
    }

    private static func overview(of brief: PaymentBrief, in text: ApprovalText) -> [Statement] {
        let marks = text.details.filter { $0.label == DetailLabel.imported.rawValue }
        return [("Pay", brief.amountAndFee), ("To", brief.recipient), ("From", brief.sender)]
            + marks.map { ($0.label, $0.text) }
    }

    private static func overview(of text: ApprovalText) -> [Statement] {
        // The enclave's own lines about the wallet come first. A caller can give later ones the same labels.
        let wallet = text.details.prefix { DetailLabel(rawValue: $0.label)?.role == .walletName }
        let rows: [Statement] = (wallet + text.forDisplay.summary).map { ($0.label, $0.text) }
        return text.details.isEmpty ? rows : rows + [("Details", "not shown here; see renclave inbox show ID")]
    }

    /// Adds all of an entry's text. A terminal shows the end of a long screen, so receivers and amounts come last.
    package mutating func addWhole(_ entry: InboxEntry) {
        add("Request \(entry.name)", Self.terms(of: entry.text, isWhole: true) + Self.progress(of: entry))
        addContent(of: entry, details: entry.text.details)
    }

    /// Adds what an approver needs: first what is paid to whom, and no hashes. It ends as the whole text does, so
    /// neither a long detail nor one with the label `Pay` stands between the real amount and the question.
    package mutating func addBrief(_ entry: InboxEntry) {
        let (text, headline) = (entry.text, PaymentHeadline(of: entry.text.forDisplay))
        let lead: [Statement] = headline.map { [(SummaryLabel.pay.rawValue, $0.words)] } ?? []
        let more: Statement = ("Not shown", "hashes and other technical details; add --whole to see them")
        add(
            headline?.title ?? "Request",
            lead + Self.terms(of: text, isWhole: false) + Self.progress(of: entry) + [more])
        // In typed data, a caller can give any field a routine label.
        let isTransaction = text.texts(.operation) == [SigningKind.transaction.title]
        let isRoutine = headline?.isPlain == true && isTransaction && !text.texts(.from).isEmpty
        var details = text.details
        if isRoutine { details.removeAll { DetailLabel(rawValue: $0.label)?.isRedundant == true } }
        addContent(of: entry, details: details)
    }

    private mutating func addContent(of entry: InboxEntry, details: [ApprovalText.Line]) {
        let text = entry.text
        let rows =
            Screen.readableRows(ofNote: text.note, paymentID: text.paymentID) + details.map { ($0.label, $0.text) }
        if !rows.isEmpty { add("Details (the caller can choose these labels)", rows) }
        if let cause = entry.because { add("Why it needs approval, reported by the gateway", [("", cause.text)]) }
        if case let news = entry.highlightRows, !news.isEmpty { add("What is new (unverified)", news) }
        add("What it does", text.forDisplay.summary.map { ($0.label, $0.text) })
        if let warning = entry.warning { add("WARNING from the gateway", [("", warning)]) }
    }

    /// Adds how far a request has come.
    package mutating func addState(of entry: InboxEntry) {
        add(Self.stateHeading, [("", entry.state.rawValue)])
    }

    /// Adds how far a proposal has come.
    package mutating func addState(of proposal: RulesProposal) {
        add(Self.stateHeading, [("", proposal.state.rawValue)] + Self.drop(of: proposal))
    }

    /// Adds a proposal as the list shows it.
    package mutating func addOverview(of proposal: RulesProposal) {
        let subject = proposal.state == .waiting ? "new rules" : "version \(proposal.version) of the rules"
        var rows: [Statement] = [("Proposal", subject)] + Self.origin(of: proposal)
        let changes = proposal.changes.map { ($0.permitsMore ? "PERMITS MORE: " : "") + $0.text }
        rows += changes.enumerated().map { ($0 == 0 ? "Their summary" : "", $1) }
        rows.append(Self.progress(proposal.approvals.map(\.given), needed: proposal.needed))
        rows += Self.drop(of: proposal)
        if !proposal.isNamedByItsDocument {
            rows.append(("WARNING", "The ID doesn't match this document. Do not trust this gateway."))
        }
        addGap()
        add("\(proposal.name)  \(proposal.state.rawValue)", rows)
    }

    /// Adds what stands above the changes that a member approves.
    package mutating func addHead(
        of proposal: RulesProposal, as rules: SigningRules, approvals: [RulesApproval], under manifest: CheckedManifest,
        isWhole: Bool
    ) {
        let progress = Self.progress(approvals, needed: manifest.manifestSet.threshold)
        let subject = isWhole ? "version \(rules.version) of the rules" : "new rules"
        add("Proposal \(Hex.encode(rules.proposalIdentifier)): \(subject)", Self.origin(of: proposal) + [progress])
    }

    private static func origin(of proposal: RulesProposal) -> [Statement] {
        let by = "\(ForeignText.quoted(proposal.proposer)), \(Moment(milliseconds: proposal.proposedAt).text)"
        let note: [Statement] = proposal.note.map { [("Their note", $0.readableQuote)] } ?? []
        return [("By (unverified)", by)] + note
    }

    private static func drop(of proposal: RulesProposal) -> [Statement] {
        guard proposal.state != .outdated else {
            return [
                ("NOT ACTIVE", "Other rules were loaded first."), ("Propose again", proposal.commandToRepeat),
                ("Or drop it", "renclave inbox reject \(proposal.name) --reason TEXT"),
            ]
        }
        guard let drop = proposal.drop else { return [] }
        return [("Dropped", "by \(drop.name): \(drop.reason.readableQuote)")]
    }

    private static func progress(_ approvals: [RulesApproval], needed: Int) -> Statement {
        let names = approvals.isEmpty ? "" : ": " + approvals.map(\.memberAlias).joined(separator: ", ")
        return ("Approvals", "\(approvals.count) of \(needed)\(names)")
    }

    private static func terms(of text: ApprovalText, isWhole: Bool) -> [Statement] {
        var rows: [Statement] = [("Caller", text.caller), ("Rule", text.rule)]
        if isWhole { rows += [("Quorum key", Hex.encode(text.quorumKey)), ("Hash", Hex.encode(text.hash))] }
        if let flexible = text.flexible {
            let run = isWhole ? " by enclave run \(Hex.encode(flexible.run))," : ""
            rows.append(("Flexible", "signed once,\(run) with any nonce or expiry"))
            if isWhole || flexible.identifier != text.paymentID {
                rows.append(("Caller's id", ForeignText.quoted(flexible.identifier)))
            }
        }
        if text.isForMembers { rows.append(("Only members", "with their own keys")) }
        if text.mostPasskeys > 0 { rows.append(("Passkeys", "at most \(text.mostPasskeys) of the approvals")) }
        return rows
    }

    private static func progress(of entry: InboxEntry) -> [Statement] {
        let given = entry.signatures.map { $0.name + ($0.assertion == nil ? "" : " (passkey)") }
        let missing = entry.remainingApprovers
        let names = given.isEmpty ? "" : ": " + given.joined(separator: ", ")
        var rows: [Statement] = [("Approvals", "\(entry.count()) of \(entry.text.needed)\(names)")]
        if entry.state == .waiting { rows.append(("Can approve", missing.joined(separator: ", "))) }
        if let rejection = entry.rejection {
            rows.append(("Rejected", "by \(rejection.name): \(rejection.reason.readableQuote)"))
        }
        if let transaction = entry.transaction { rows.append(("Signed as", transaction)) }
        return rows + [("Until", Moment(milliseconds: entry.text.validUntil).text)]
    }

    mutating func addGap() {
        if !lines.isEmpty { lines.append("") }
    }

    /// - Parameter heading: isn't escaped, so it must be the tool's own text.
    mutating func add(_ heading: String, _ rows: [Statement]) {
        lines.append(heading)
        let margin = Self.indent.count + Screen.labelColumns + 2
        for (label, text) in rows {
            var labels = Self.lines(of: label, width: width - Self.indent.count).map { Self.indent + $0 }
            let isNarrow = label.unicodeScalars.allSatisfy { $0.columns == 1 }
            let beside = isNarrow && labels.count == 1 && labels[0].count < margin - 1 ? labels.removeLast() : ""
            lines += labels
            for (place, line) in Self.lines(of: text, width: width - margin).enumerated() {
                lines.append((place == 0 ? beside : "").padded(to: margin) + line)
            }
        }
    }

    /// The escaped text, broken at spaces where it has them.
    static func lines(of text: String, width: Int) -> [String] {
        var rest = Array(text.readable.unicodeScalars)[...]
        var lines: [String] = []
        repeat {
            var columns = 0
            let fitting = rest.prefix { (scalar: Unicode.Scalar) -> Bool in
                columns += scalar.columns
                return columns <= width
            }
            let space = rest.count > fitting.count ? rest.prefix(fitting.count + 1).dropFirst().lastIndex(of: " ") : nil
            let line = space.map { rest[..<$0] } ?? fitting
            lines.append(String(String.UnicodeScalarView(line)))
            rest = rest.dropFirst(line.count + (space == nil ? 0 : 1))
        } while !rest.isEmpty
        return lines
    }
}

extension InboxEntry {
    /// Whether the entry has an approval that counts, in this name and by this key. The gateway's list of names proves
    /// nothing, so the stored signature is verified against the text.
    package func hasApproval(by name: String, key: QuorumPublicKey) -> Bool {
        let message = ApprovalText.approval(of: text.bytes)
        return signatures.contains { given in
            given.name == name && given.assertion == nil && (try? key.verify(given.signature, of: message)) != nil
        }
    }

    /// What must stand out about it. The texts aren't escaped.
    fileprivate var highlightRows: [Statement] { highlights.map { ($0.kind.label, $0.words) } }

    /// The approvers who haven't approved yet, as the gateway reports them.
    package var remainingApprovers: [String] {
        approvers.filter { name in !signatures.contains { $0.name == name } }
    }
}
