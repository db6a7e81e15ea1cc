// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import QuotedText
package import SignerAPI
package import TextFormats

/// A person's rejection of a payment.
package struct Rejection: Equatable, Sendable {
    /// The note that the request had.
    package let note: String?
    /// Both are nil if an earlier release recorded the rejection.
    package var name: String?
    package var reason: String?
    /// Its ID in the inbox, if that is known.
    package var request: String?
    /// Set if the person has rejected its whole list.
    package var listTime: Moment?

    package init(note: String?, name: String? = nil, reason: String? = nil, request: String? = nil) {
        self.note = note
        self.name = name
        self.reason = reason
        self.request = request
    }

    init(note: String?, with list: ListRejection) {
        self.init(note: note, name: list.name, reason: list.reason)
        listTime = list.time
    }

    package var ofList: ListRejection? {
        listTime.map { ListRejection(name: name ?? "", reason: reason ?? "", at: $0) }
    }

    package var sentence: String {
        let subject = listTime == nil ? "this request" : "the whole list"
        return "\(name?.quoted ?? "An approver") rejected \(subject)\(reason.map { ": \($0.quoted)" } ?? "")."
    }
}

/// What the gateway reports with a dry run or a signature.
package struct Rejections: Sendable {
    var ofPayment: [Rejection] = []
    var ofList: ListRejection?

    package init(among requests: [PaymentRequest] = [], ofList: ListRejection? = nil) {
        self.ofList = ofList
        for request in requests {
            // Another caller's rejection only holds the payment, so that the approvers see who asks now.
            guard let given = request.rejection, request.otherCaller == nil else { continue }
            var rejection = Rejection(
                note: request.note, name: given.name, reason: given.reason, request: Hex.encode(request.identifier))
            rejection.listTime = given.listTime.map { Moment(milliseconds: $0) }
            ofPayment.append(rejection)
        }
    }
}

/// News for the journal's table of lists.
package struct RejectedList: Sendable {
    package let caller: String
    package let name: String
    package let rejection: ListRejection
}

extension Payment {
    /// The rejection that an order gets; nil if the order asks again, or continues an open request.
    package func rejection(repeatedBy order: Order<Chain>) -> Rejection? {
        guard !review.rejections.isEmpty || order.review.recovered != nil else { return nil }
        var known = review
        known.accept(repeat: order.review)
        if case .waiting(let refusal, _) = phase, refusal?.request != nil {
            return known.rejection(ofNote: marked(note))
        }
        let notes = [marked(order.note), accepting(order).marked(order.note), order.note]
        return notes.compactMap(known.rejection(ofNote:)).first { $0.listTime == nil || !order.review.sendsAgain }
    }

    /// Set while a person's rejection is the reason why it isn't paid.
    package var standingRejection: Rejection? {
        guard case .rejected(let refusal) = phase, refusal.reason == Reason.rejected.rawValue, firstTransaction == nil
        else { return nil }
        return review.rejections.last
    }
}

extension SignerError {
    /// A rejection from the journal or a dry run, with the fields that the gateway gives it.
    package init(_ rejection: Rejection) {
        let way = rejection.listTime == nil ? "change the note" : "set send_again, or run renclave send with --again"
        self.init(
            .failed, status: Reason.rejected.status, reason: Reason.rejected.rawValue, rejection.sentence,
            [
                ("hint", .text("to request approval again, \(way)")),
                ("request", rejection.request.map(WrittenJSON.text)),
                ("rejected_by", rejection.name.map(WrittenJSON.text)),
                ("rejection_reason", rejection.reason.map(WrittenJSON.text)),
                ("list_rejected_ms", rejection.listTime.map { WrittenJSON(.number($0.milliseconds)) }),
            ])
    }
}
