// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization
import TextFormats

/// Tells the webhook what happens in the inbox: at once for a single request, and in a summary for a list.
final class InboxNotices: Sendable {
    /// A caller's refusals are announced again only after this long without one.
    private static let fullInboxPause = Duration.seconds(3600)

    private let webhook: Webhook
    private let reports: SharedReports
    /// They keep their order while the audit log is read for one of them.
    private let singles = AsyncStream.makeStream(
        of: (step: ApprovalStep, entry: InboxEntry).self, bufferingPolicy: .bufferingNewest(16_384))
    private let lists = Mutex(PendingLists())
    private let lastRefusals = Mutex<[String: ContinuousClock.Instant]>([:])

    init(_ webhook: Webhook, reports: SharedReports) {
        self.webhook = webhook
        self.reports = reports
    }

    func announce(_ step: ApprovalStep, _ entry: InboxEntry) {
        if entry.list != nil {
            lists.withLock { $0.add(step, entry, at: .now) }
            // A program may approve or follow single requests.
            if webhook.isForChat { return }
        }
        singles.continuation.yield((step, entry))
    }

    /// Sends the events of single requests until it is cancelled.
    ///
    /// - Parameter show: returns a waiting entry as people see it.
    func sendSingles(_ show: @Sendable (InboxEntry) async -> InboxEntry) async {
        for await (step, entry) in singles.stream {
            var event: WebhookEvent
            switch step {
            case .waiting: event = .waiting(await show(entry))
            case .approved: event = .approved(entry)
            case .rejected: event = .rejected(entry)
            case .signed: event = .signed(entry)
            }
            event.isAboutRowOfList = entry.list != nil
            webhook.send(event)
        }
    }

    func announceFullInbox(for caller: String) {
        let last = lastRefusals.withLock { $0.updateValue(.now, forKey: caller) }
        if let last, ContinuousClock.now - last < Self.fullInboxPause { return }
        webhook.send(.fullInbox(for: caller))
    }

    /// Sends the lists' summaries until it is cancelled.
    ///
    /// - Parameter look: returns the whole inbox, as people see it.
    func run(_ look: @Sendable () async -> [InboxEntry]) async {
        var signed = SignedLists()
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            if case let now = Moment.now.milliseconds, signed.isDue(at: now) {
                let all = reports.merged(with: await reports.askPeers().flatMap(\.reports), at: now)
                for event in signed.takePaid(in: all, at: now) { webhook.send(event) }
            }
            let due = lists.withLock { $0.takeDue(at: .now) }
            guard !due.isEmpty else { continue }
            let rows = Dictionary(grouping: await look(), by: \.listName)
            for news in due {
                let entries = rows[news.list] ?? []
                switch news.decision(among: entries, at: .now) {
                case .send(let event):
                    webhook.send(event)
                    if news.step == .signed, let last = entries.compactMap(\.signedAt).max() {
                        signed.add(news.list, signedAt: last)
                    }
                case .postpone: lists.withLock { $0.postpone(news, at: .now) }
                case .drop: break
                }
            }
        }
    }
}
