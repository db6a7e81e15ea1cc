// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import HTTPClient
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

/// The company's own program behind `--screening-url`. `Engine+Screening.swift` decides when it is asked.
package struct ScreeningProgram: Sendable {
    private static let timeLimit = Duration.seconds(5)

    private let target: WebhookTarget
    private let http = HTTPClient(connectTimeout: timeLimit, bodyLimit: 16 << 10)

    package init(at target: WebhookTarget) { self.target = target }

    func verdict(
        on order: Order<some ChainTypes>, from payer: Payer, on chain: ChainName, at now: Moment
    ) async -> ScreeningVerdict {
        guard let id = order.id, let recipient = order.summary.recipient, let amount = order.summary.amount else {
            return .later(failure: "the journal doesn't have the payment's recipient and amount")
        }
        let question = ScreeningQuestion {
            $0.id = id
            $0.chain = chain.word
            $0.from = payer.address.description
            $0.to = recipient
            $0.amount = amount
        }
        // Receivers of webhooks skip an ID that they have seen, but each question needs a new decision.
        let tag = Hex.encode((0..<16).map { _ in UInt8.random(in: 0...255) })
        let request = target.request(posting: question.written.bytes, id: "screening-\(tag)", at: now)
        do {
            let reply = try await http.send(request, to: target.address.server.origin, within: Self.timeLimit)
            return ScreeningVerdict(status: reply.status, body: reply.body)
        } catch {
            return .later(failure: target.cause(of: error))
        }
    }
}

extension ScreeningVerdict {
    /// An unknown field could be a condition, so it makes a response invalid.
    init(status: Int, body: [UInt8]) {
        guard status == 200 else {
            self = .later(failure: "HTTP status \(status)")
            return
        }
        let fields = try? JSONNode(body: body).object(ScreeningAnswer.object.fields.names)
        switch (try? fields?[ScreeningAnswer.decision], try? fields?[ScreeningAnswer.reason]) {
        case (.allow, _): self = .allow
        case (.deny, let reason?): self = .deny(reason: reason)
        case (.later, _): self = .later(failure: nil)
        default:
            self = .later(
                failure: #"its response must have only a "decision" of allow, deny or later, and for deny a "reason""#)
        }
    }
}
