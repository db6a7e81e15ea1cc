// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import Networks
import Session
import Signer
import TextFormats

extension ReportedPayment {
    var transaction: String? { json.text("transaction_id") }
    var inboxRequest: String? { json.text("request") }
    var explanation: String? { json.text("explanation") }
    /// Whether it only waits for its turn, or for the end of an outage that holds up all payments.
    var isQueued: Bool {
        let ownReasons = [Reason.approvalRequired.rawValue, Reason.noGrant.rawValue, "insufficient_funds"]
        return goesOn && inboxRequest == nil && !ownReasons.contains(json.text("reason") ?? "")
    }
    private var isCancelling: Bool { json.member("cancelling") == .bool(true) }

    /// Its id, or the hash of one that has none.
    var handle: String? { json.text("id") ?? transaction }

    /// Its state, as sentences that lack their subject.
    var words: String {
        let hash = transaction.map { ", as transaction \($0)" } ?? ""
        let start =
            switch state {
            case .waiting: "waits."
            case .rejected: "is refused\(json.text("reason").map { " (\($0))" } ?? "")."
            case .sent: isCancelling ? "is being cancelled." : "is sent\(hash)."
            case .stuck: "is STUCK\(hash).\(isCancelling ? " It is being cancelled." : "")"
            case .mined: "is mined\(hash)."
            case .failed: "FAILED on the chain\(hash)."
            case .replaced: "is replaced: another transaction took its nonce."
            case .cancelled: "is cancelled."
            case .outcomeUnknown: "has an UNKNOWN outcome: it may have been paid."
            }
        return json.text("explanation").map { "\(start) \($0)" } ?? start
    }

    /// What a person can do about it.
    func advice(_ access: SignerAccessOptions?) -> String? {
        let word = (handle ?? "ID").shellWord
        let cancel = "renclave payments cancel\(access?.repeated ?? "") \(word.hasPrefix("-") ? "-- " : "")\(word)"
        switch state {
        case .waiting:
            let open = "It stays open after Ctrl-C. Unless a signer is running, repeat the command to send it."
            let stop = goesOn ? "\(open) To cancel it, run \(cancel)" : nil
            guard let request = inboxRequest else { return stop }
            return (stop.map { "\($0). " } ?? "") + "Approvers run: renclave inbox approve \(request.shellWord)"
        case .stuck where isCancelling: return "It can still be mined. Do not pay again until its state is cancelled."
        case .stuck where hasExpiredTooOften: return "To try three more times, run the same command again."
        case .stuck where chain?.network != .ethereum:
            return "It may be paid, so do not pay it under another id."
        case .stuck:
            return
                "It can still be mined, so do not pay it under another id. If the wallet lacks funds, fund it. If the "
                + "price is too low, the signer needs --bump and --max-fee. To give it up: \(cancel)"
        case .failed, .cancelled: return "This id is used up. To pay after all, use a new one."
        case .replaced, .outcomeUnknown:
            return "Look at the transactions of \(json.text("from") ?? "the wallet") before you pay under another id."
        case .rejected:
            return json.text("reason") == Reason.rejected.rawValue ? "To ask once more, change the note." : nil
        case .sent, .mined: return nil
        }
    }

    /// All that is known of it.
    var page: [String] {
        var page = LabelledLines()
        func add(_ label: String, _ value: String?) {
            if let value { page.add(label, value) }
        }
        add("Id", json.text("id")?.quoted)
        add("State", state.rawValue)
        add("", [.sent, .mined, .cancelled].contains(state) && !isCancelling ? nil : "It \(words)")
        add("Amount", json.text("amount"))
        add("To", receiver)
        add("From", "\(json.text("from") ?? "?") on \(chain?.description ?? "an unknown chain")")
        add("Note", json.text("note")?.quoted)
        add("Created", json.text("created"))
        add("Nonce", json.integer("nonce").map { "\($0)" })
        add("Transaction", transaction)
        add("Confirmations", state == .mined ? json.integer("confirmations").map { "\($0)" } : nil)
        add("Final", json.member("final").map { $0 == .bool(true) ? "yes" : "no" })
        add("Next", advice(nil))
        return page.lines
    }

    static let headings = ["NUMBER", "CREATED", "STATE", "AMOUNT", "TO", "ID"]

    /// Its row in a list.
    var cells: [String] {
        [
            "\(number)", json.text("created") ?? "", state.rawValue + (isCancelling ? ", cancelling" : ""),
            json.text("amount") ?? "-",
            json.text("name")?.quoted ?? json.text("to") ?? "-", json.text("id")?.quoted ?? transaction ?? "-",
        ]
    }

    private var receiver: String? {
        json.text("to").map { address in json.text("name").map { "\($0.quoted), \(address)" } ?? address }
    }
}
