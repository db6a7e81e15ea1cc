// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization

/// Tells the webhook what happens in the inbox: at once for a single request, and in a summary for a list.
final class InboxNotices: Sendable {
    /// A caller's refusals are announced again only after this long without one.
    private static let fullInboxPause = Duration.seconds(3600)

    private let webhook: Webhook
    private let lists = Mutex(PendingLists())
    private let lastRefusals = Mutex<[String: ContinuousClock.Instant]>([:])

    init(_ webhook: Webhook) { self.webhook = webhook }

    func announce(_ step: ApprovalStep, _ entry: InboxEntry) {
        if entry.list != nil {
            lists.withLock { $0.add(step, entry, at: .now) }
            // A program may approve or follow single requests.
            if webhook.isForChat { return }
        }
        var event: WebhookEvent =
            switch step {
            case .waiting: .waiting(entry)
            case .approved: .approved(entry)
            case .rejected: .rejected(entry)
            case .signed: .signed(entry)
            }
        event.isAboutRowOfList = entry.list != nil
        webhook.send(event)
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
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let due = lists.withLock { $0.takeDue(at: .now) }
            guard !due.isEmpty else { continue }
            let rows = Dictionary(grouping: await look(), by: \.listName)
            for news in due {
                switch news.decision(among: rows[news.list] ?? [], at: .now) {
                case .send(let event): webhook.send(event)
                case .postpone: lists.withLock { $0.postpone(news, at: .now) }
                case .drop: break
                }
            }
        }
    }
}
