// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import TextFormats

/// The calls with which a member or a signer reads the recent part of a fleet's audit logs, to verify it.
package enum AuditCalls {
    /// The recent part of one file.
    package struct Part: FieldSet {
        /// The fields.
        package static let keys = Part()

        package let name = Field("name", Text(), "The file name, without the directory.")
        package let file = Field("file", Text(1...64), "Identifies the file, even after it is renamed.")
        package let start = Field(
            "start", Text().optional,
            """
            An earlier line in the file that contains the attestation of the enclave process that wrote the entry \
            at `from`.
            """)
        package let from = Field("from", Whole<Int>(), "The offset of the first line.")
        package let to = Field("to", Whole<Int>(), "The offset after the last line.")
        package let head = Field("head", Text(1...64), "The same for a file and all its copies.")
        package let copyOf = Field(
            "copy_of", Text(1...512).optional, "For a copy: the host and port of the peer it was copied from.")
    }

    /// The files of one instance.
    package struct Log: FieldSet {
        /// The fields.
        package static let keys = Log()

        package let peer = Field(
            "peer", Text(1...512).optional, "The peer that has this log. Absent for this instance.")
        package let gateway = Field("gateway", Text().optional, "Identifies the gateway. Absent if it did not respond.")
        package let files = Field("files", List(Object(Part.keys)), "Empty if `AUDIT_FILE` is not set.")
    }

    /// The logs of a fleet.
    package static let logs = Field("logs", List(Object(Log.keys), 1...256), "This instance first, then its peers.")
    /// Says that the list of logs may be incomplete.
    package static let namedPeers = Field(
        "named_peers", Truth().optional,
        "`true` if `PEERS` contains a host name. Instances that are no longer in DNS are not listed.")

    /// `GET /audit/files`.
    package static let files = Call(
        .get, "/audit/files", "Locates the entries since a given time in the fleet's audit logs.",
        option: ("since_ms", "Milliseconds since 1970. The default is 0."),
        answer: .object(Fields([logs, namedPeers])), access: .gateway, reasons: [.outOfRange],
        roles: [.seed, .member, .peer], needsEntry: false)

    /// `GET /audit/copies`.
    package static let copies = Call(
        .get, "/audit/copies", "Lists the copies that the gateways keep of each other's audit logs.",
        option: ("since_ms", "Milliseconds since 1970. The default is 0."),
        answer: .object(Fields([logs, namedPeers])), access: .gateway, reasons: [.outOfRange],
        roles: [.seed, .member, .peer], needsEntry: false)

    /// Whether a `peer` of a log is the `copy_of` of a copy.
    package static func names(_ peer: String, _ copyOf: String) -> Bool {
        peer.prefix { $0 != " " }.hasSuffix("//\(copyOf)")
    }

    /// One page of a file.
    package static let page = Field("lines", Text(), "Complete lines, up to 256 KiB.")
    /// The `only` with which ``lines`` skips payments. Readers filter too, so it may be ignored.
    package static let onlyChanges = "changes"
    /// Where the next page begins.
    package static let next = Field("next", Whole<Int>(), "The offset after these lines.")

    /// `POST /audit/lines`.
    package static let lines = Call(
        .post, "/audit/lines", "Returns lines from a file listed by `GET /audit/files` or `/audit/copies`.",
        body: .required(Fields([Log.keys.peer, Part.keys.file, Part.keys.from, Part.keys.to])), sample: "@part.json",
        option: ("only", "With `changes`, most lines that don't change the rules, freezes or state are left out."),
        answer: .object(Fields([page, next])), access: .gateway, reasons: [.outOfRange, .auditUnavailable],
        roles: [.seed, .member, .peer], needsEntry: false)

    /// How many versions of the rules a gateway has kept.
    package static let versionCount = Field("count", Whole<Int>(), "How many versions this instance has kept.")
    /// One of them.
    package static let version = Field(
        "rules", Sealed().optional,
        "The rules as `GET /rules` returned them. Absent unless `index` is less than `count`.")
    /// Lets a peer fetch only the versions that it lacks.
    package static let versionHashes = Field(
        "hashes", List(Digits(32)).optional,
        "For a peer whose `revision` is out of date: the SHA-256 of `rules` at each index.")
    /// Lets a peer poll without fetching the same data again.
    package static let revision = Field(
        "revision", Digits(8).optional,
        "For peers: changes whenever the data does. They send the last one in the query parameter `revision`.")

    /// `GET /audit/rules`.
    package static let rules = Call(
        .get, "/audit/rules", "Returns a version of the rules that this instance or a peer has held, with approvals.",
        option: ("index", "The position in the history, where 0 is the oldest. The default is 0."),
        answer: .object(Fields([versionCount, version, revision, versionHashes])), access: .gateway,
        reasons: [.outOfRange], roles: [.seed, .member, .peer], needsEntry: false)

    /// The `file` under which ``lines`` serves `AUDIT_FILE.checkpoint`.
    package static let checkpoint = "checkpoint"

    /// How much of a copy's end is compared with a file. A line ends with a signature, which covers all earlier lines.
    package static let tailBytes = 128

    /// The body of ``lines`` that asks for the first page of a range.
    package static func request(for range: Range<Int>, ofFile file: String, at peer: String? = nil) -> [UInt8] {
        var request = JSONObject()
        request.write(Log.keys.peer, peer)
        request.write(Part.keys.file, file)
        request.write(Part.keys.from, range.lowerBound)
        request.write(Part.keys.to, range.upperBound)
        return request.finished()
    }
}

/// The first four fields of a line of the audit log, unverified. They find a time in a large file quickly.
package struct EntryHead: Sendable {
    /// More than these fields need.
    package static let mostBytes = 160

    package let run: String
    /// Milliseconds since 1970.
    package let time: Int64
    /// Such as `signature`.
    package let kind: String

    /// Whether the line has the attestation of its run.
    package var isStart: Bool { kind == "start" }

    /// Whether it begins a run, or is about its rules, freezes, members or machines.
    package var isChange: Bool { isStart || kind == "rules" || kind == "freeze" || kind == "state" }

    /// nil if the line does not begin like an entry.
    package init?(_ line: ArraySlice<UInt8>) {
        let comma = UInt8(ascii: ",")
        let fields = line.prefix(Self.mostBytes).split(separator: comma, maxSplits: 4).prefix(4)
        guard let head = try? JSONValue(parsing: Array(fields.joined(separator: [comma])) + [UInt8(ascii: "}")]),
            case .string(let run) = head.member("run"), case .integer(let time) = head.member("time_ms"),
            case .string(let kind) = head.member("kind")
        else { return nil }
        self.run = run
        self.time = Int64(clamping: time.magnitude)
        self.kind = kind
    }
}
