// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
package import Quorum
import Rules
package import Session
import TextFormats

/// The last grant that a member has signed for. Any two grants share a member, so this record is what prevents a second
/// one. Each member of a machine has their own.
package struct GrantMemory: Sendable {
    struct Record: Sendable {
        let grant: [UInt8]
        /// The latest end that the member has signed, for any grant.
        var validUntil: Int64
        /// When it was approved or first taken. An earlier grant is never renewed.
        let since: Int64
        /// Of the manifest set at that time.
        let members: [UInt8]
        /// The terms with which the member has approved it as a new grant.
        let first: GrantTerms?

        var identity: LastGrant.Identity { .known(grant, since: since, until: validUntil) }

        func isLater(than other: Record) -> Bool { (validUntil, since) > (other.validUntil, other.since) }

        /// The figures from audit logs with which the member approved it.
        var counted: [SignedCharge] {
            if case .new(.logged(let charges), _, _) = first?.kind { charges } else { [] }
        }

        /// Whether a run could still take it as a new grant.
        func isPending(at now: Int64) -> Bool {
            if case .new(_, _, let before) = first?.kind { now < before } else { false }
        }
    }

    private let folder: RecordFolder
    private let name: String
    private let rules: RulesMemory

    static func isFile(_ name: String) -> Bool { name.hasPrefix("grant-") && name.hasSuffix(".json") }

    package init(of member: OwnKey, _ quorumKey: QuorumPublicKey, in session: any ToolSession) throws(CommandFailure) {
        rules = RulesMemory(quorumKey: quorumKey.fingerprint, in: session)
        guard let directory = rules.folder?.path else {
            throw .misuse("Can't record the grant because there is no home directory.", hint: "Set XDG_STATE_HOME.")
        }
        folder = RecordFolder(
            directory, of: "record of the last grant",
            remedy: "Restore it from your backup, or let other members approve instead.")
        name = "grant-\(Hex.encode(member.pair.publicKey.fingerprint).prefix(16)).json"
    }

    /// Reads the record, and replaces it before the approval that depends on it exists. Two commands take turns.
    func update<Value>(
        in session: any ToolSession, _ work: (inout Record?) async throws -> Value
    ) async throws -> Value {
        let lock = try folder.lock()
        defer { lock.release() }
        var record = try Self.read(name, from: folder, in: session)
        let value = try await work(&record)
        guard let record else { return value }
        let text = JSONValue.fields([
            "grant": .hex(record.grant), "valid_until_ms": .number(record.validUntil),
            "since_ms": .number(record.since),
            "members": .hex(record.members),
            "first": record.first.map { .string(String(decoding: $0.text, as: UTF8.self)) },
        ]).compact()
        try folder.write(text, to: name)
        for copy in rules.copies { copy.write(text, to: name) }
        return value
    }

    static func read(
        _ name: String, from folder: RecordFolder, in session: any ToolSession
    ) throws(CommandFailure) -> Record? {
        try folder.read(name, in: session) { bytes in
            let object = try JSONNode(parsing: bytes).object()
            return try Record(
                grant: object.required("grant").hex(count: 32),
                validUntil: object.required("valid_until_ms").milliseconds(),
                since: object.required("since_ms").milliseconds(), members: object.required("members").hex(),
                first: object["first"].map { try GrantTerms(text: $0.utf8()) })
        }
    }
}

extension CheckedMembers {
    /// Equal for sets in which the same keys count alike.
    var identity: [UInt8] { SHA256.digest(keys.flatMap(\.fingerprint) + Array("\(threshold)".utf8)) }
}
