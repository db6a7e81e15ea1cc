// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import CommandKit
import Contract
import Networks
import QuotedText
import Session
import Signer
import SignerAPI
import TextFormats

extension ReportedPayment {
    /// Whether it only waits for its turn, or for the end of an outage that holds up all payments.
    var isQueued: Bool {
        let ownReasons = [
            Reason.approvalRequired.rawValue, Reason.noGrant.rawValue, "insufficient_funds", "fee_too_high",
        ]
        return goesOn && inboxRequest == nil && !awaitsScreening && !ownReasons.contains(reason ?? "")
    }
    var isInInbox: Bool { state == .waiting && inboxRequest != nil && !isCancelling }
    var needsApproval: Bool { isInInbox && reason == Reason.approvalRequired.rawValue }
    var needsRoomInInbox: Bool { goesOn && inboxRequest == nil && reason == Reason.approvalRequired.rawValue }
    /// A screening program can hold one payment for days, and allow the next.
    var awaitsScreening: Bool { reason == "screening_pending" }

    /// The same for unsigned payments that one line can stand for.
    var kind: String? {
        guard [.waiting, .rejected, .cancelled].contains(state) else { return nil }
        return "\(state.rawValue) \((isRejectedByPerson ? explanation : reason) ?? "")"
    }

    /// Its id, or the hash of one that has none.
    var handle: String? { id ?? transaction }

    /// Its state, as sentences that lack their subject.
    var words: String {
        let hash = transaction.map { " in transaction \($0)" } ?? ""
        let start =
            switch state {
            case .waiting where isCancelling, .rejected where isCancelling: "is being cancelled."
            case .waiting: inboxRequest == nil ? "is waiting." : "is on hold."
            case .rejected where isRejectedByPerson: "was rejected."
            case .rejected: "was refused\(reason.map { " (\($0))" } ?? "")."
            case .sent: isCancelling ? "is being cancelled." : "was sent\(hash)."
            case .stuck: "is STUCK\(hash).\(isCancelling ? " It is being cancelled." : "")"
            case .mined: "was mined\(hash)."
            case .failed: "FAILED on the chain\(hash)."
            case .replaced: "was replaced: another transaction used its nonce."
            case .cancelled: "was cancelled."
            case .outcomeUnknown: "has an UNKNOWN outcome: it may have been paid."
            }
        return explanation.map { "\(start) \($0)" } ?? start
    }

    /// What a person can do about it.
    ///
    /// - Parameter options: those with which `payments cancel` reaches the same signer, each after a space.
    func advice(options: String) -> String? {
        let word = (handle ?? "ID").shellWord
        let cancel = "renclave payments cancel\(options) \(word.hasPrefix("-") ? "-- " : "")\(word)"
        switch state {
        case .waiting where isCancelling, .rejected where isCancelling:
            return #"Do not pay again until its state is "cancelled"."#
        case .waiting where isRemoved: return "To pay it, send it again. To cancel it, run \(cancel)"
        case .waiting where !goesOn && reason == "needs_confirmation":
            return "Approvals alone won't pay it. Send it again with the same ID, or cancel it with: \(cancel)"
        case .waiting:
            let open = """
                The payment stays open if you press Ctrl-C. If no signer is running, run your send command again to \
                continue.
                """
            let stop = goesOn ? "\(open) To cancel it, run \(cancel)" : nil
            guard needsApproval, let request = inboxRequest else { return stop }
            return (stop.map { "\($0). " } ?? "") + "Approvers run: renclave inbox approve \(request.shellWord)"
        case .stuck where isCancelling:
            return #"Do not pay again until its state is "cancelled", or you could pay twice."#
        case .stuck where hasExpiredTooOften: return "To retry three more times, run the same command again."
        case .stuck where chain?.network != .ethereum:
            return "It may still be paid, so do not pay it under another ID."
        case .stuck:
            return "It can still be mined, so do not pay it under another ID. To cancel it, run \(cancel)"
        case .failed, .cancelled: return "This ID can't be used again. To make the payment, use a new ID."
        case .replaced, .outcomeUnknown:
            return "Check the transactions of \(from) before you pay under another ID."
        case .rejected where isRejectedByPerson && listRejected != nil:
            return "To request approval again, send its list with --again, or send it alone with a different note."
        case .rejected:
            guard isRejectedByPerson else { return nil }
            return "To correct it, send the same ID with the right amount and recipient. To request approval for it "
                + "as it is, send it alone, with a different note."
        case .sent, .mined: return nil
        }
    }

    /// All that is known of it.
    func page(advice: String?) -> [String] {
        var page = LabelledLines()
        func add(_ label: String, _ value: String?) {
            if let value { page.add(label, value) }
        }
        add("ID", id?.quoted)
        add("State", state.rawValue)
        let isRoutine = [.mined, .cancelled].contains(state) || (state == .sent && explanation == nil)
        add("", isRoutine && !isCancelling ? nil : "It \(words)")
        add("Amount", amount?.asMoney)
        add("To", receiver)
        add("IN DOUBT", state == .waiting ? warning : nil)
        add("From", "\(from) on \(chain?.description ?? "an unknown chain")")
        add("Note", note?.quoted)
        add("Created", created)
        add("Nonce", nonce.map { "\($0)" })
        add("Transaction", transaction)
        add("Mined", blockTime)
        add("Fee", fee)
        add("Warning", state == .mined ? explanation : nil)
        add("Confirmations", state == .mined ? "\(confirmations)" : nil)
        add("Final", isFinal ? "yes" : "no")
        add("Next", advice)
        return page.lines
    }

    static let headings = ["NUMBER", "CREATED", "STATE", "AMOUNT", "TO", "ID"]

    /// Its row in a list.
    var cells: [String] {
        [
            "\(number)", created, state.rawValue + (isCancelling ? ", cancelling" : ""),
            amount?.asMoney ?? "-",
            recipientName?.quoted ?? to ?? "-", id?.quoted ?? transaction ?? "-",
        ]
    }

    var receiver: String? {
        to.map { address in recipientName.map { "\($0.quoted), \(address)" } ?? address }
    }
}
