// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// What of the inbox outlives the gateway, in `AUDIT_FILE.inbox`.
struct StoredInbox {
    /// An entry can be there twice.
    var entries: [InboxEntry] = []
    /// The pages of the passkeys in the last rules.
    var origins: [String] = []
    var rejections: [KeptRejection] = []
}

extension StoredInbox: StoredLines {
    private enum Head {
        static let version = Field(
            "renclave_inbox", Whole<Int>(1...3), "Version 1 has no other field. Version 3 adds rejections.")
        static let hash = Field("sha256", Digits(32).optional, "Of the other lines, without their line feeds.")
        static let origins = Field("origins", List(Text()).optional, "The pages of the passkeys in the last rules.")
        static let fields = Fields([version, hash, origins])
    }

    static let mostBytes = 2 * Inbox.mostBytes + KeptRejections.capacity * KeptRejection.mostBytes

    init(salvaging lines: [[UInt8]]) {
        self.init(entries: lines.compactMap { try? InboxEntry(JSONBody(answer: $0, InboxEntry.fields)) })
        rejections = lines.compactMap { try? KeptRejection(json: $0) }
    }

    init?(head: [UInt8], lines: [[UInt8]]) {
        self.init(salvaging: lines)
        guard let head = try? JSONBody(answer: head, Head.fields), let version = try? head[Head.version],
            entries.count + rejections.count == lines.count,
            version == 1 || (try? head[Head.hash]) == lines.flatMap(\.self).sha256
        else { return nil }
        origins = (try? head[Head.origins]) ?? []
    }

    func joined(with other: StoredInbox) -> StoredInbox {
        StoredInbox(entries: entries + other.entries, origins: origins, rejections: rejections + other.rejections)
    }

    var lines: [[UInt8]] {
        let lines = entries.map(\.json) + rejections.map(\.json)
        var head = JSONObject()
        head.write(Head.version, 3)
        head.write(Head.hash, lines.flatMap(\.self).sha256)
        head.write(Head.origins, origins)
        return [head.finished()] + lines
    }
}
