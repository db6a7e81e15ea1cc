// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// A peer's response to `GET /inbox`.
struct PeerInbox: Sendable {
    /// What a gateway lists for a peer that doesn't ask page by page.
    static let unpaged = InboxSize(count: 256, bytes: 3 << 19)
    /// Each start begins at a random revision, and never makes this many changes.
    private static let mostChanges: UInt64 = 1 << 40

    let run: [UInt8]?
    let entries: [InboxEntry]
    /// nil unless the entries are changes.
    let revision: UInt64?
    /// Whether it is a full page of changes.
    let hasMore: Bool

    init(_ answer: [UInt8]) throws {
        let body = try JSONBody(answer: answer, InboxCalls.list)
        run = try body[InboxCalls.run]
        entries = try body[InboxCalls.entries].prefix(InboxRoom.total.count).compactMap { try? InboxEntry($0) }
        revision = try body[AuditCalls.revision].map(Self.revision(in:))
        hasMore = revision != nil && answer.count >= InboxPeers.page.bytes
    }

    static func revision(in littleEndianBytes: [UInt8]) -> UInt64 {
        littleEndianBytes.reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// If so, it may have lost its entries.
    func hasRestarted(since earlier: UInt64?) -> Bool {
        guard let revision, let earlier else { return revision != earlier }
        return revision &- earlier > Self.mostChanges
    }
}

extension Sequence<InboxEntry> {
    /// As many as fit, but at least one.
    func prefix(filling limit: InboxSize) -> [InboxEntry] {
        var (taken, size) = ([InboxEntry](), InboxSize.zero)
        for entry in self {
            size += InboxSize(count: 1, bytes: entry.json.count)
            guard taken.isEmpty || size.fits(in: limit) else { break }
            taken.append(entry)
        }
        return taken
    }
}
