// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import InboxLists
import Protocol
import TextFormats

/// Something that people should hear of. `docs/reference/webhooks.md` lists the types.
struct WebhookEvent: Sendable {
    /// What an event links to in the console.
    enum Subject: Sendable {
        case request([UInt8])
        case proposal([UInt8])
        case list(String)

        var label: String {
            switch self {
            case .request: "Open the request"
            case .proposal: "Open the proposal"
            case .list: "Open the list"
            }
        }

        /// The console's `main.js` reads it.
        var fragment: String {
            switch self {
            case .request(let identifier): "request=\(Hex.encode(identifier))"
            case .proposal(let identifier): "proposal=\(Hex.encode(identifier))"
            case .list(let identifier): "list=\(identifier)"
            }
        }
    }

    private static let mostLines = 13

    let type: String
    /// The same for each attempt.
    var identifier: String
    let time = Moment.now
    /// Each is inert.
    let lines: [String]
    let subject: Subject?
    /// Whether an event about the whole list also covers it.
    var isAboutRowOfList = false
    private let data: JSONValue

    init(
        _ type: String, about subject: Subject? = nil, lines: [String], data: KeyValuePairs<String, JSONValue?>
    ) {
        self.type = type
        identifier = "msg_" + Hex.encode((0..<16).map { _ in UInt8.random(in: 0...255) })
        self.lines = lines.map(ChatMessage.inert)
        self.subject = subject
        self.data = .fields(data)
    }

    /// The body to post.
    func body(as format: WebhookFormat, topic: String?, console: ConsoleAddress?) -> [UInt8] {
        let link = console.flatMap { console in subject.map { ($0.label, "\(console.text)#\($0.fragment)") } }
        return (ChatMessage.body(of: lines, at: time, link: link, as: format, topic: topic) ?? standardBody).compact()
    }

    /// For programs.
    var standardBody: JSONValue {
        .fields([
            "type": .string(type), "timestamp": .string(time.rfc3339), "text": .string(lines.joined(separator: "\n")),
            "data": data,
        ])
    }
}

// MARK: Approvals

extension WebhookEvent {
    static func waiting(_ entry: InboxEntry) -> WebhookEvent {
        let (text, until) = (entry.text, Moment(milliseconds: entry.text.validUntil).text)
        let needed = ApprovalText.words(forApprovals: text.needed)
        let command = "To approve: renclave inbox approve \(Hex.encode(entry.identifier))"
        let head: [String?]
        let end: [String?]
        var highlights = entry.highlights
        if let brief = PaymentBrief(entry) {
            head = []
            // Its line about the payment says that.
            highlights.removeAll { $0.kind == .newRecipient }
            end = [
                "Requested by \(text.caller). \(brief.cause) Waiting for \(needed), until \(until).",
                "For the details: renclave inbox show \(Hex.encode(entry.identifier))", command,
            ]
        } else {
            head = [
                PaymentHeadline(of: text.forDisplay).map { "\($0.title): \($0.words)" },
                """
                A request from \(text.caller) is waiting for \(needed) under the rule "\(text.rule)". It expires at \
                \(until).
                """,
            ]
            end = [entry.because.map { "Why it needs approval: \($0.text)" }, entry.warning, command]
        }
        let news = highlights.map { "\($0.kind.label): \($0.words)" }
        var event = WebhookEvent(
            "approval.waiting", entry, news + head.compactMap(\.self), end: end.compactMap(\.self))
        // Each start of a gateway tells it again. By this id, a receiver can drop the repeats.
        event.identifier = "msg_\(Hex.encode(entry.identifier))" + (entry.rules.map { "v\($0.version)" } ?? "")
        return event
    }

    static func approved(_ entry: InboxEntry) -> WebhookEvent {
        let names = entry.signatures.map(\.name).joined(separator: ", ")
        return WebhookEvent(
            "approval.approved", entry, ["Approved by \(names). \(entry.text.caller) can now go ahead."])
    }

    static func rejected(_ entry: InboxEntry) -> WebhookEvent {
        let (name, reason) = (entry.rejection?.name ?? "", entry.rejection?.reason ?? "")
        return WebhookEvent("approval.rejected", entry, ["Rejected by \(name): \"\(reason)\""])
    }

    static func signed(_ entry: InboxEntry) -> WebhookEvent {
        WebhookEvent(
            "approval.signed", entry, ["Signed for \(entry.text.caller)."],
            end: entry.transaction.map { ["Transaction: \($0)"] } ?? [])
    }

    private static func summary(of entry: InboxEntry) -> [String] {
        if let brief = PaymentBrief(entry) {
            let recipient = brief.recipient + (entry.recipientHistory == .neverPaid ? ", NEVER PAID before" : "")
            return ["Payment: \(brief.amount) to \(recipient)", "From: \(brief.sender)", "Fee: \(brief.fee)"]
        }
        var lines = entry.text.forDisplay.summary
        if let chain = entry.text.knownChain {
            lines.removeAll { $0.label == SummaryLabel.chain.rawValue }
            let named = ApprovalText.Line(label: SummaryLabel.chain.rawValue, text: chain)
            lines = lines.map { $0.label == SummaryLabel.chainID.rawValue ? named : $0 }
        }
        // The end of a long summary has the warnings, the totals and the fee.
        let cut: [String] = lines.count > mostLines ? ["(See the inbox for the full details.)"] : []
        return cut + lines.suffix(mostLines).map { "\($0.label): \($0.text)" }
    }

    private init(_ type: String, _ entry: InboxEntry, _ head: [String], end: [String] = []) {
        let text = entry.text
        let identifier = text.paymentID.map { ["Caller's payment ID (unverified): \"\($0)\""] } ?? []
        let note = text.note.map { ["Caller's note (unverified): \"\($0)\""] } ?? []
        self.init(
            type, about: .request(entry.identifier),
            lines: [head, Self.summary(of: entry), identifier, note, end].flatMap(\.self),
            data: [
                "request": .hex(entry.identifier), "caller": .string(text.caller), "rule": .string(text.rule),
                "payment_id": text.paymentID.map(JSONValue.string),
                "flexible_id": text.flexible.map { .string($0.identifier) },
                "transaction_id": entry.transaction.map(JSONValue.string), "because": entry.because?.json,
            ])
    }
}

// MARK: Budgets and enclaves

extension WebhookEvent {
    static func budget(_ name: String, left: String, isSpent: Bool) -> WebhookEvent {
        let state = isSpent ? "has too little left for the next payment" : "is running low"
        return WebhookEvent(
            isSpent ? "budget.spent" : "budget.low",
            lines: ["The budget \"\(name)\" \(state). It has \(left.asMoney) left."],
            data: ["budget": .string(name), "left": .string(left)])
    }

    static func frozen(_ log: FreezeLog, version: Int64, on host: String) -> WebhookEvent {
        let freezes: [JSONValue] = log.open.map {
            .fields(["freeze": .hex($0.identifier), "by": .string($0.author), "since_ms": .number($0.time)])
        }
        return WebhookEvent(
            "enclave.frozen",
            lines: [
                "Signing on \(host) is frozen \(log.words).",
                "No payments are signed there until members run renclave unfreeze.",
            ],
            data: ["host": .string(host), "rules_version": .number(version), "freezes": .array(freezes)])
    }

    static func unfrozen(on host: String) -> WebhookEvent {
        WebhookEvent(
            "enclave.unfrozen",
            lines: ["Members have ended the freeze of the enclave on \(host). Pending payments can resume."],
            data: ["host": .string(host)])
    }

    static func lostKey(on host: String) -> WebhookEvent {
        WebhookEvent(
            "enclave.lost_key",
            lines: [
                "The enclave on \(host) has stopped or restarted, and no longer has the quorum key in memory.",
                "If it comes back and can't get the key from a peer, another notice will tell you what to do.",
            ],
            data: ["host": .string(host)])
    }

    static func membersNeeded(_ need: MembersNeed, on host: String) -> WebhookEvent {
        WebhookEvent(
            "members.needed",
            lines: ["Members need to take action on \(host).", need.words] + (need == .rulesEnded ? howToRenew : []),
            data: ["host": .string(host), "cause": .string(need.rawValue), "command": .string(need.command)])
    }

    static func rulesEnding(_ ending: RulesEnding, on host: String) -> WebhookEvent {
        WebhookEvent(
            "rules.ending", lines: [ending.sentences] + howToRenew,
            data: ["host": .string(host), "valid_until_ms": .number(ending.end.milliseconds)])
    }

    private static var howToRenew: [String] { ["To renew them, a member must run:", RulesEnding.renewal] }

    static func auditUnwritable(on host: String) -> WebhookEvent {
        WebhookEvent(
            "audit.unwritable",
            lines: [
                "The gateway on \(host) can't write its audit log, so this instance has stopped signing.",
                "Check the gateway's log for the cause, such as a full disk.",
            ],
            data: ["host": .string(host)])
    }
}

// MARK: Proposals

extension WebhookEvent {
    static func waiting(_ proposal: RulesProposal) -> WebhookEvent {
        // What permits more must not be cut off.
        let changes = proposal.changes.filter(\.permitsMore) + proposal.changes.filter { !$0.permitsMore }
        var lines = ["\(proposal.proposer) has proposed new rules."]
        if let note = proposal.note { lines.append("Note (unverified): \"\(note)\"") }
        lines += changes.prefix(mostLines).map {
            "\($0.permitsMore ? "PERMITS MORE" : "Change") (unverified): \($0.text)"
        }
        if changes.count > mostLines { lines.append("(See the inbox for the full details.)") }
        return WebhookEvent("proposal.waiting", proposal, lines + [howToApprove(proposal)]).repeatable(for: proposal)
    }

    static func approved(_ proposal: RulesProposal, by member: String) -> WebhookEvent {
        let count = proposal.approvals.count
        let rules = member == proposal.proposer ? "their own proposal" : "the rules proposed by \(proposal.proposer)"
        let head = "\(member) has approved \(rules)."
        let next = count < proposal.needed ? [howToApprove(proposal)] : []
        return WebhookEvent(
            "proposal.approved", proposal, [head, "The proposal has \(count) of \(proposal.needed) approvals."] + next)
    }

    static func loaded(_ proposal: RulesProposal) -> WebhookEvent {
        let names = proposal.approvals.map(\.given.memberAlias).joined(separator: ", ")
        let head = "The rules proposed by \(proposal.proposer) are now active. Approved by \(names)."
        return WebhookEvent("proposal.loaded", proposal, [head]).repeatable(for: proposal)
    }

    static func outdated(_ proposal: RulesProposal) -> WebhookEvent {
        let changes = proposal.changes.prefix(mostLines).map { "Not applied (unverified): \($0.text)" }
        let head = "The change that \(proposal.proposer) proposed is NOT active, because other rules were loaded first."
        let end = "To propose it again, a member can run: \(proposal.commandToRepeat)"
        return WebhookEvent("proposal.outdated", proposal, [head] + changes + [end]).repeatable(for: proposal)
    }

    static func dropped(_ proposal: RulesProposal, _ drop: RulesProposal.Drop) -> WebhookEvent {
        let head = "\(drop.name) has dropped the proposal for rules version \(proposal.version): \"\(drop.reason)\""
        return WebhookEvent("proposal.dropped", proposal, [head])
    }

    private static func howToApprove(_ proposal: RulesProposal) -> String {
        "To review and approve it, members can run: renclave inbox approve \(proposal.name)"
    }

    private init(_ type: String, _ proposal: RulesProposal, _ lines: [String]) {
        self.init(
            type, about: .proposal(proposal.identifier), lines: lines,
            data: [
                "proposal": .hex(proposal.identifier), "version": .number(proposal.version),
                "proposed_by": .string(proposal.proposer),
            ])
    }

    /// A restarted gateway, or a peer, can tell it again. By this id, a receiver can drop the repeats.
    private func repeatable(for proposal: RulesProposal) -> WebhookEvent {
        var event = self
        event.identifier = "msg_\(proposal.name)\(proposal.state.rawValue)"
        return event
    }
}

// MARK: Uploads

extension WebhookEvent {
    /// nil for a quorum file whose sender has nothing to tell.
    static func uploaded(_ upload: Upload, notice: String?) -> WebhookEvent? {
        let head: String
        switch upload.kind {
        case .memberKey: head = "\(upload.name) has joined and is waiting to become a member."
        case .callerKey: head = "The caller \(upload.name) has joined and is waiting to be added to the rules."
        case .wallet: head = "The wallet \(upload.name) is waiting to be added to the rules."
        case .quorumLink: return nil
        case .quorumFile:
            guard let notice else { return nil }
            head = notice
        }
        let source = "Sent by \(upload.sender ?? "a client without a token") (unverified)."
        return WebhookEvent(
            "upload.added", lines: [head, source, "To see your next step: renclave status"],
            data: [
                "kind": .string(upload.kind.rawValue), "name": .string(upload.name),
                "sender": upload.sender.map(JSONValue.string),
            ])
    }
}
