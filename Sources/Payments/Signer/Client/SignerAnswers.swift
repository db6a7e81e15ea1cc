// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Contract
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentLists
package import Session
package import SignerAPI
import Tables
package import TextFormats

/// A payment as a signer or its journal reports it.
package struct ReportedPayment: Sendable {
    /// All its fields.
    package let json: JSONValue
    package let number: Int64
    package let state: StateName

    /// - Throws: if it is not a payment.
    package init(_ json: JSONValue) throws(CommandFailure) {
        guard let number = json.integer("number"), let state = json.text("state").flatMap(StateName.init(rawValue:))
        else { throw .unexpectedAnswer }
        self.json = json
        self.number = number
        self.state = state
    }

    /// Reads one payment.
    package init(body: [UInt8]) throws(CommandFailure) { try self.init(JSONValue(answer: body)) }

    /// Reads the answer of `GET payments`.
    package static func list(in body: [UInt8]) throws(CommandFailure) -> [ReportedPayment] {
        guard case .array(let list) = try JSONValue(answer: body).member("payments") else { throw .unexpectedAnswer }
        return try list.map { json throws(CommandFailure) in try ReportedPayment(json) }
    }

    /// Whether it is not yet signed, and a signer asks again by itself.
    package var goesOn: Bool { json.member("goes_on") == .bool(true) }

    /// Whether a cancellation has begun, but may still come too late.
    package var isCancelling: Bool { json.member("cancelling") == .bool(true) }

    /// Unlike a refusal by the rules, this doesn't end by itself. A sent payment's `reason` is about its fee bump.
    package var isRejectedByPerson: Bool {
        [.waiting, .rejected].contains(state) && !goesOn && json.text("reason") == Reason.rejected.rawValue
    }

    /// Whether the signer or the node has found a balance too low.
    var lacksFunds: Bool {
        if json.text("reason") == SignerError.Cause.insufficientFunds.rawValue { return true }
        let messages = NodeQuotation.messages(in: json.text("explanation") ?? "")
        return messages.contains { NodeRejection(message: $0) == .insufficientFunds }
    }

    /// Whether its state can no longer change.
    package var isFinal: Bool { json.member("final") == .bool(true) }

    /// Whether its end is still to come.
    package var isOpen: Bool { goesOn || StateName.open.contains(state) && !hasExpiredTooOften }

    /// Whether it is stuck until it is sent again.
    package var hasExpiredTooOften: Bool { state == .stuck && json.text("reason") == Refusal.expiredReason }

    /// For people, such as `Base`. A signer of an earlier release tells only the id.
    package var chain: ChainName? { json.text("chain_id").flatMap(ChainName.init) }
}

/// A signer's error.
package struct SignerRefusal: Error, NodeDelay, Sendable {
    package let json: JSONValue
    package let reason: String
    package let sentence: String
    /// When the call may be repeated, if a node's rate limit has stopped it.
    package let nodePause: Duration?

    /// nil if it is not an error.
    init?(_ json: JSONValue?, slowDown: SlowDown? = nil) {
        guard let json, let reason = json.text("reason"), let sentence = json.text("error") else { return nil }
        self.json = json
        self.reason = reason
        self.sentence = sentence
        nodePause = reason == SignerError.Cause.nodeUnavailable.rawValue ? slowDown?.pause : nil
    }

    /// What to do next, for a person who does not see its fields.
    package var hint: String? {
        guard let wait = json.integer("retry_after_ms") else { return json.text("hint") }
        return "run this again after \(Moment.now.adding(.milliseconds(min(wait, 1 << 40))).text)"
    }

    /// Whether an operator must confirm that the journal is right. If the node lacks transactions, a plain confirmation
    /// does not help, and the hint has the way out.
    package var needsConfirmation: Bool {
        reason == SignerError.Cause.needsConfirmation.rawValue && json.text("field") != LackingTransactions.field
    }

    /// Whether a confirmation must wait until the transactions from before a restore have expired.
    package var awaitsExpiry: Bool { json.text("field") == SignerError.expiryField }
    /// Whether the signer has already done what `payments recover` would do.
    package var isOfFailover: Bool { json.text("field") == CatchUpState.field }

    /// Whether the other payments of a list can still pass.
    package var isOfOnePayment: Bool {
        let ofRules: [Reason?] = [.notPermitted, .overBudget, .noGrant, .rejected, .approvalRequired, .outOfRange]
        let ofSigner: [SignerError.Cause?] = [
            .idConflict, .insufficientFunds, .nodeRefused, .noncePending, .outcomeUnknown, .paymentClosed,
            .screeningDenied, .screeningRequired,
        ]
        return ofRules.contains(Reason(rawValue: reason)) || ofSigner.contains(SignerError.Cause(rawValue: reason))
    }

    /// Whether the same call may pass a moment later.
    package var isTemporary: Bool {
        let outages: [SignerError.Cause?] = [.gatewayUnavailable, .nodeUnavailable]
        return outages.contains(SignerError.Cause(rawValue: reason)) || [429, 503].contains(json.integer("code"))
    }

    /// For the terminal.
    package var failure: CommandFailure { .failed(sentence, hint: hint) }
}

/// The answer of `POST payments/check`.
package struct CheckedList: Sendable {
    /// A payment with its name and symbol resolved.
    package struct Entry: Sendable {
        package let to: String
        package let name: String?
        package let amount: String
        package let chain: ChainName
        /// False for a signer of an earlier release, which refuses a payment that names its chain.
        package let namesChain: Bool
        /// The address that pays.
        package let from: String
        /// The token's contract; nil for the coin, and for a row that is not to pay.
        package let token: String?
        /// What the rules would say; nil if the payment is signed or cancelled.
        package let forecast: String?
        package let explanation: String?
        /// What the journal has for its id.
        package let payment: ReportedPayment?
        /// Whether a person has rejected its ID, and who, if that is known.
        package let wasRejected: Bool
        package let rejectedBy: String?
        /// About the recipient.
        package let warning: String?
    }

    package let json: JSONValue
    /// In the order of the request.
    package let entries: [Result<Entry, SignerRefusal>]
    /// Why the signer takes no new ids.
    package let obstacle: SignerRefusal?

    init(_ json: JSONValue, count: Int) throws(CommandFailure) {
        let rows = json.list("payments")
        guard let from = json.text("from"), rows.count == count else { throw .unexpectedAnswer }
        self.json = json
        obstacle = SignerRefusal(json.member("obstacle"))
        entries = try rows.map { row throws(CommandFailure) in
            if let refusal = SignerRefusal(row.member("error")) { return .failure(refusal) }
            // A signer of an earlier release has one chain, and doesn't repeat it in each row.
            guard let to = row.text("to"), let amount = row.text("amount"),
                let chain = (row.text("chain") ?? json.text("chain_id")).flatMap(ChainName.init)
            else { throw .unexpectedAnswer }
            let payment = try row.member("payment").map { json throws(CommandFailure) in try ReportedPayment(json) }
            return .success(
                Entry(
                    to: to, name: row.text("name"), amount: amount, chain: chain, namesChain: row.text("chain") != nil,
                    from: row.text("from") ?? from, token: row.text("token"), forecast: row.text("forecast"),
                    explanation: row.text("explanation"), payment: payment,
                    wasRejected: row.member("rejected") == .bool(true) || payment?.isRejectedByPerson == true,
                    rejectedBy: row.text("rejected_by"), warning: row.text("warning")))
        }
    }
}

extension JSONValue {
    init(answer: [UInt8]) throws(CommandFailure) {
        guard let json = try? JSONValue(parsing: answer) else { throw .unexpectedAnswer }
        self = json
    }

    /// A member that is a whole number, and not negative.
    package func integer(_ name: String) -> Int64? {
        if case .integer(let number) = member(name) { number.uint64.flatMap { Int64(exactly: $0) } } else { nil }
    }

    /// A member that is a list; empty if it is missing.
    package func list(_ name: String) -> [JSONValue] {
        if case .array(let list) = member(name) { list } else { [] }
    }
}

extension CommandFailure {
    static var unexpectedAnswer: Self {
        .failed(
            "The signer sent an unexpected response, which is not shown.",
            hint: """
                Check that you used the full URL that renclave signer printed, and that the signer is running the same \
                release.
                """)
    }
}

extension PaymentList {
    /// Adds a fault for each row that looks commented out. Call this before paying.
    ///
    /// - Parameter checked: the signer's response for ``rows``.
    package mutating func refuseMarkedRows(given checked: CheckedList) {
        for case (let row, .success(let entry)) in zip(rows, checked.entries) {
            let flaw = markedRows[row.number]?.flaw(isJournaled: entry.payment != nil, isSettled: entry.forecast == nil)
            if let flaw { faults.append(Fault(row: row.number, flaw)) }
        }
    }
}
