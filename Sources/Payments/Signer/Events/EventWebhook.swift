// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import HTTPClient
import Logging
import NIOHTTP1
import NodeAccess
import PaymentJournal
import Primitives
import SignerAPI
import TextFormats
import Timing
import WebhookSigning

/// Where the signer posts its events, or the payments to screen.
package struct WebhookTarget: Sendable {
    /// The URL can hold a secret, so messages name only its host.
    let address: NodeAddress
    private let secret: Reloadable<WebhookSecret>
    /// Names it in the journal.
    let digest: [UInt8]

    /// nil if the URL breaks ``NodeAddress/rule``, or if no secret is loaded.
    package init?(url: String, credentials: SignerCredentials) {
        guard let address = NodeAddress(url), let secret = credentials.webhookSecret else { return nil }
        self.address = address
        self.secret = secret
        digest = SHA256.digest(Array(url.utf8))
    }

    /// Signed by Standard Webhooks.
    func request(posting body: [UInt8], id: String, at now: Moment) -> JSONRequest {
        let time = "\(now.milliseconds / 1000)"
        let signature = secret.current.signature(of: body, id: id, timestamp: time)
        var request = address.request(posting: body)
        request.headers.add(contentsOf: [
            ("webhook-id", id), ("webhook-timestamp", time), ("webhook-signature", signature),
        ])
        return request
    }

    /// Why a request got no response.
    func cause(of error: any Error) -> String {
        error is TimeLimitExceeded ? "the request timed out" : address.server.cause(of: error)
    }
}

/// Delivers each event at least once, and in order. An event that is not acknowledged holds up the later ones for as
/// long as it takes, because a backend must learn every outcome. But a backend may refuse the signer's own payments,
/// which it has never requested, or fail on them. Only a later event that it accepts tells that from an outage. The
/// events of deposits count as the signer's own, because they only wake a backend that polls.
actor EventWebhook {
    /// As for the gateway's webhook, so that one backend can serve both.
    private static let timeLimit = Duration.seconds(20)
    private static let pauses = Duration.milliseconds(250)...Duration.seconds(60)
    /// The position is stored after so many events. A crash repeats them.
    private static let pageSize: Int64 = 32
    /// The longest pause between retries of a sweep's event. From then on, each retry also tries a later event.
    private static let pauseBeforeOvertaking = Duration.seconds(2)

    private let target: WebhookTarget
    private let journal: Journal
    private let clock: any SignerClock
    private let logger: Logger
    private let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 1 << 20)
    private var term: Term?
    /// The last event that was delivered; nil until it was read in this term.
    private var position: Int64?
    /// All events after the position, up to this one, are known to be of the signer's own payments.
    private var lastOwn: Int64 = 0
    /// An event that was delivered before earlier ones of the signer's own payments. Each of those gets one more try.
    private var overtaker: Int64 = 0
    private var caughtUp: JournalMark?
    private var pauseAfterFailure: Duration?
    private var loggedCause: String?

    /// Fixes where the deliveries begin, before the signer accepts a payment.
    init(_ target: WebhookTarget, journal: Journal, clock: any SignerClock, logger: Logger) async {
        self.target = target
        self.journal = journal
        self.clock = clock
        self.logger = logger
        _ = try? await journal.write { try $0.lastDelivered(to: target.digest) }
    }

    nonisolated var timer: SignerTimer { TimerName.webhook.pacedTimer { await self.deliver() } }

    /// - Returns: nil for the usual pause.
    private func deliver() async -> Duration? {
        // Another signer may have delivered events meanwhile, or the journal may be restored.
        if exchange(&term, with: journal.term) != term {
            (position, caughtUp) = (nil, nil)
            (lastOwn, overtaker) = (0, 0)
        }
        do {
            var pause: Duration?
            if journal.mayHaveChanged(since: caughtUp) {
                let mark = journal.mark
                if try await deliverPage() { pause = .zero } else { caughtUp = mark }
            }
            if pauseAfterFailure.take() != nil { logger.info("the webhook is accepting events again") }
            loggedCause = nil
            return pause
        } catch {
            let cause = (error as? Undelivered)?.cause ?? SignerError(error).sentence
            if cause != loggedCause, !Task.isCancelled {
                loggedCause = cause
                logger.warning(
                    "event delivery failed and will be retried",
                    metadata: ["webhook": "\(target.address.server.text)", "cause": "\(cause)"])
            }
            let longest = (error as? Undelivered)?.isOwn == true ? Self.pauseBeforeOvertaking : Self.pauses.upperBound
            pauseAfterFailure = pauseAfterFailure.map { min($0 * 2, longest) } ?? Self.pauses.lowerBound
            return pauseAfterFailure
        }
    }

    /// - Returns: whether more events may be waiting.
    private func deliverPage() async throws -> Bool {
        // Signers that share a journal and a URL would mix up the order.
        guard let term, try journal.lock("webhook-\(Hex.encode(target.digest).prefix(16))") else { return false }
        let first =
            if let position { position } else {
                try await journal.write { [target] in try $0.lastDelivered(to: target.digest) }
            }
        position = first
        let events = try await journal.read { try $0.events(after: first, limit: Self.pageSize) }
        var failure: Undelivered?
        for event in events where failure == nil && journal.term == term {
            failure = try await deliver(event)
            if failure == nil { position = event.number }
        }
        if let last = position, last > first {
            try await journal.write(in: term) { [target] in try $0.noteDelivery(of: last, to: target.digest) }
        }
        if let failure { throw failure }
        return events.count == Self.pageSize
    }

    /// - Returns: nil if the next event may follow.
    private func deliver(_ event: PaymentEvent) async throws -> Undelivered? {
        guard event.number != overtaker, let failure = await post(event) else { return nil }
        guard failure.isOwn, !Task.isCancelled else { return failure }
        if failure.mayBeOutage, event.number > overtaker {
            guard let pause = pauseAfterFailure, pause >= Self.pauseBeforeOvertaking,
                let later = try await firstEventForBackend(after: event.number), await post(later) == nil
            else { return failure }
            overtaker = later.number
            // The outage may have ended just now.
            return try await deliver(event)
        }
        logger.info(
            "the webhook didn't accept the event of a sweep or a deposit, which is not retried",
            metadata: ["event": "\(event.id)", "cause": "\(failure.cause)"])
        return nil
    }

    /// nil if all later events are of the signer's own payments.
    private func firstEventForBackend(after number: Int64) async throws -> PaymentEvent? {
        lastOwn = max(lastOwn, number)
        while true {
            let events = try await journal.read { [lastOwn] in try $0.events(after: lastOwn, limit: Self.pageSize) }
            if let found = events.first(where: { !$0.isOwn }) { return found }
            guard let last = events.last else { return nil }
            lastOwn = last.number
        }
    }

    private func post(_ event: PaymentEvent) async -> Undelivered? {
        var request = target.request(posting: event.reported.written.bytes, id: event.id, at: clock.now)
        request.needsOnlyHead = true
        do {
            let status = try await http.send(request, to: target.address.server.origin, within: Self.timeLimit).status
            if (200...299).contains(status) { return nil }
            let isRefusal = (400...499).contains(status) && ![408, 429].contains(status)
            return Undelivered(cause: "HTTP status \(status)", isOwn: event.isOwn, mayBeOutage: !isRefusal)
        } catch {
            return Undelivered(cause: target.cause(of: error), isOwn: event.isOwn, mayBeOutage: true)
        }
    }
}

private struct Undelivered: Error {
    let cause: String
    let isOwn: Bool
    let mayBeOutage: Bool
}

extension PaymentEvent {
    /// Whether it's about one of the signer's own payments.
    fileprivate var isOwn: Bool { (try? ReportedPayment(response: reported.data.bytes))?.isOwn == true }
}
