// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Protocol
import QuotedText
package import Session
import TextFormats

/// The gateway's error body.
package struct GatewayRefusal: Equatable, Sendable {
    /// One sentence for a person.
    package let error: String
    package let reason: String
    let requestIdentifier: String?
    let field: String?
    package let state: String?
    let allowedStates: [String]
    package let hint: String?
    /// The operation's id in the inbox, in hexadecimal digits.
    package let inboxRequest: String?
    /// Why the operation waits, as a sentence.
    package let cause: String?
    /// The same in a few words, for a payment.
    package let briefCause: String?
    /// Set if the operation needs approvals only for now.
    package let passingCondition: PassingCondition?
    /// How many approvals the operation needs in all.
    package let approvalsNeeded: Int?
    /// For `log_unread`.
    package let position: String?
    private let rejection: String?
    private let status: Int

    /// - Returns: nil if the body is not an error body.
    package init?(_ answer: GatewayAnswer) {
        let keys = ErrorAnswer.keys
        do throws(RequestError) {
            let body = try JSONBody(refusal: answer.body)
            error = try body[keys.sentence]
            reason = try body[keys.reason]
            requestIdentifier = try body[keys.request.optional]
            field = try body[keys.field]
            state = try body[keys.state.reading(Text().optional)]
            allowedStates = try body[keys.allowedStates.reading(List(Text()).optional)] ?? []
            hint = try body[keys.hint]
            inboxRequest = try body[keys.inboxRequest].map { Hex.encode($0) }
            let because = try body[WaitingCause.field].map { cause throws(RequestError) in try WaitingCause(cause) }
            cause = because?.text
            briefCause = because?.brief
            passingCondition = because?.passingCondition
            approvalsNeeded = try body[keys.approvalsNeeded].map { Int($0) }
            position = try body[keys.position]
            let why = try body[keys.rejectionReason] ?? ""
            let subject = try body[keys.listRejected] == nil ? "this request" : "the whole list"
            rejection = try body[keys.rejectedBy].map { "\($0.quoted) rejected \(subject): \(why.quoted)." }
            status = answer.status
        } catch {
            return nil
        }
    }

    /// Whether people must approve the operation first.
    package var lacksApprovals: Bool { status == 403 && reason == Reason.approvalRequired.rawValue }

    /// Whether the same request may pass a moment later.
    package var isTemporary: Bool { status == 429 || status == 503 }

    /// The error, with the id under which the operation waits. Many programs show nothing else of a refusal.
    package var sentence: String {
        if let rejection { return rejection }
        guard lacksApprovals, let inboxRequest else { return error }
        return "\(error) It is waiting in the inbox as \(inboxRequest)."
    }

    /// The same with the hint, if that names a command which people must run before any call can pass.
    package var sentenceWithWayOut: String {
        let states: [Reason?] = [.wrongState, .badCaller, .rulesRequired, .rulesExpired, .frozen, .noGrant, .busy]
        guard states.contains(Reason(rawValue: reason)), let hint, hint.contains("renclave ") else { return sentence }
        return "\(sentence) Hint: \(hint)."
    }

    /// The refusal as a command's failure.
    package func failure(saying sentence: String) -> CommandFailure {
        .refused(sentence, details: details, cause: .gatewayRefusal(Reason(rawValue: reason)))
    }

    /// The lines below the error message.
    private var details: [CommandFailure.Detail] {
        var details = [CommandFailure.Detail(label: "reason", text: reason)]
        if let field { details.append(.init(label: "field", text: field)) }
        if let state { details.append(.init(label: "state", text: state + allowed)) }
        if let hint { details.append(.hint(hint)) }
        if [.notFound, .unknownField].contains(Reason(rawValue: reason)) {
            let advice = "If the gateway and its enclave are older than this tool, \(Version.product), upgrade them."
            details.append(.init(label: "release", text: "\(advice) See docs/operating/upgrade.md"))
        }
        if let requestIdentifier { details.append(.init(label: "request id", text: requestIdentifier)) }
        return details
    }

    private var allowed: String {
        allowedStates.isEmpty ? "" : " (needed: \(allowedStates.joined(separator: ", ")))"
    }
}

extension CommandFailure {
    /// Whether the refusal can mean that another forwarding gave the enclave its key at the same time. The enclave is
    /// then in another state, or uses another key for the exchange.
    package var mayBeOfAnotherForwarding: Bool {
        cause == .gatewayRefusal(.wrongState) || cause == .gatewayRefusal(.badCiphertext)
    }
}

extension GatewayAnswer {
    /// The failure for an answer with an unexpected status.
    package func refusal(from address: GatewayAddress) -> CommandFailure {
        if (300..<400).contains(status) {
            return .failed(
                "\(address.text) responded with a redirect (HTTP \(status)). renclave never follows redirects.",
                hint: "Specify the final address with --url or \(GatewayAddress.variable)."
            )
        }
        guard let refusal = GatewayRefusal(self) else { return notUnderstood(from: address) }
        return refusal.failure(saying: refusal.sentence)
    }

    /// The failure for an answer that does not follow the API. No part of the answer is shown.
    package func notUnderstood(from address: GatewayAddress) -> CommandFailure {
        var details: [CommandFailure.Detail] = [
            .hint("Check that this is the address of a renclave gateway, including any path prefix.")
        ]
        if let requestIdentifier { details.append(.init(label: "request id", text: requestIdentifier)) }
        return .refused(
            "\(address.text) sent an unexpected response (HTTP \(status)), which is not shown.",
            details: details
        )
    }
}
