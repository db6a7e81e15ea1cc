// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// What of the inbox outlives the gateway, in `AUDIT_FILE.inbox`, or one section of that file.
///
/// Each section has its own head. Its entries replace those of earlier sections that have the same ID.
struct StoredInbox {
    /// Bounds the memory for a rewrite. Earlier releases read a file with one section as their own.
    private static let entriesInSection = 256

    /// An entry can be there twice.
    var entries: [InboxEntry] = []
    /// The pages of the passkeys in the last rules.
    var origins: [String] = []
    var rejections: [KeptRejection] = []
    /// A later one replaces an earlier one of the same payment.
    var stops: [KeptStop] = []
    /// The IDs of entries in earlier sections that have left the inbox.
    var removed: [[UInt8]] = []

    /// The same content in pieces.
    var sections: [StoredInbox] {
        stride(from: 0, to: max(1, entries.count), by: Self.entriesInSection).map { start in
            StoredInbox(
                entries: Array(entries.dropFirst(start).prefix(Self.entriesInSection)), origins: origins,
                rejections: start == 0 ? rejections : [], stops: start == 0 ? stops : [])
        }
    }
}

extension StoredInbox: StoredLines {
    private enum Head {
        static let version = Field(
            "renclave_inbox", Whole<Int>(1...5),
            "Version 1 has no other field. Version 3 adds rejections, version 4 removals, and version 5 stops.")
        static let hash = Field("sha256", Digits(32).optional, "Of the other lines, without their line feeds.")
        static let origins = Field("origins", List(Text()).optional, "The pages of the passkeys in the last rules.")
        static let fields = Fields([version, hash, origins])
        static let start = Array("{\"\(version.name)\"".utf8)
    }

    private static let removal = Field("removed", Digits(16), "The ID of an entry that has left the inbox.")

    /// The content, half as much again until the next rewrite, and a last section that changes everything.
    static let mostBytes = 3 * (InboxRoom.total.bytes + KeptRejections.mostBytes + KeptStops.mostBytes)

    init(salvaging lines: [[UInt8]]) {
        self.init()
        for line in lines {
            if let entry = try? InboxEntry(JSONBody(answer: line, InboxEntry.fields)) {
                entries.append(entry)
            } else if let rejection = try? KeptRejection(json: line) {
                rejections.append(rejection)
            } else if let stop = try? KeptStop(json: line) {
                stops.append(stop)
            } else if let identifier = try? JSONBody(answer: line, Fields([Self.removal]))[Self.removal] {
                removed.append(identifier)
            }
        }
    }

    init?(head: [UInt8], lines: [[UInt8]]) {
        self.init()
        var latest: [[UInt8]: InboxEntry] = [:]
        var rest = ([head] + lines)[...]
        while let head = rest.popFirst() {
            let lines = Array(rest.prefix { !$0.starts(with: Head.start) })
            rest.removeFirst(lines.count)
            guard let section = Self.section(head: head, lines: lines) else { return nil }
            for identifier in section.removed { latest[identifier] = nil }
            for entry in section.entries { latest[entry.identifier] = entry }
            rejections += section.rejections
            stops += section.stops
            origins = section.origins
        }
        entries = latest.values.sorted { $0.precedes($1) }
    }

    private static func section(head: [UInt8], lines: [[UInt8]]) -> StoredInbox? {
        var section = StoredInbox(salvaging: lines)
        guard let head = try? JSONBody(answer: head, Head.fields), let version = try? head[Head.version],
            section.entries.count + section.rejections.count + section.stops.count + section.removed.count
                == lines.count,
            version == 1 || (try? head[Head.hash]) == lines.flatMap(\.self).sha256
        else { return nil }
        section.origins = (try? head[Head.origins]) ?? []
        return section
    }

    func joined(with other: StoredInbox) -> StoredInbox {
        guard self != other else { return self }
        return StoredInbox(
            entries: entries + other.entries, origins: origins, rejections: rejections + other.rejections,
            stops: (stops + other.stops).sorted { $0.validUntil < $1.validUntil })
    }

    var lines: [[UInt8]] {
        var lines = entries.map(\.json) + rejections.map(\.json) + stops.map(\.json)
        for identifier in removed {
            var line = JSONObject(capacity: 64)
            line.write(Self.removal, identifier)
            lines.append(line.finished())
        }
        var head = JSONObject()
        let versionWithoutStops = removed.isEmpty ? 3 : 4
        head.write(Head.version, stops.isEmpty ? versionWithoutStops : 5)
        head.write(Head.hash, lines.flatMap(\.self).sha256)
        head.write(Head.origins, origins)
        return [head.finished()] + lines
    }
}
