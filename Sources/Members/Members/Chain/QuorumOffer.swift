// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import TextFormats

/// Parts of a quorum file, from a gateway, an enclave, another member's file or a line of text. Nothing is verified.
package struct QuorumOffer: Sendable {
    /// A pending change of members.
    typealias Change = (change: ApprovedChange, approvals: [ChangeMembersRequest.Approval])

    var envelopes: [ManifestEnvelope] = []
    var splits: [SplitShares] = []
    var drills: [DrillAnswer] = []
    var choices: [BranchChoice] = []
    var changes: [Change] = []

    static func + (one: Self, other: Self) -> Self {
        QuorumOffer(
            envelopes: one.envelopes + other.envelopes, splits: one.splits + other.splits,
            drills: one.drills + other.drills, choices: one.choices + other.choices,
            changes: one.changes + other.changes)
    }

    /// Without the manifests and shares of other quorum keys, which a gateway may still have.
    func about(_ key: QuorumPublicKey) -> QuorumOffer {
        var offer = self
        offer.envelopes.removeAll { $0.manifest.namespace.quorumKey != key.bytes }
        offer.splits.removeAll { $0.commitments.quorumPublicKey != key.bytes }
        return offer
    }
}

extension QuorumOffer {
    /// Reads a quorum file's main part, its abandoned branches, or one link.
    init(_ json: JSONValue) throws {
        func list(_ name: String) throws -> [JSONValue] { try json.optional(name)?.elements() ?? [] }
        self.init()
        envelopes = try json.required("manifests").elements().map { try ManifestEnvelope.decode($0.compact()) }
        splits = try list("splits").map { try SplitShares($0.compact()) }
        drills = try list("drills").map { try DrillAnswer($0) }
        choices = try list("choices").map { try BranchChoice($0) }
        if let change = try json.optional("change") { changes = [try ApprovedChange.read(change)] }
    }

    /// The members that ``init(_:)`` reads.
    var members: [JSONMember] {
        func list(_ values: [JSONValue]) -> JSONValue? { values.isEmpty ? nil : .array(values) }
        let all: [(String, JSONValue?)] = [
            ("manifests", .array(envelopes.map(\.json))), ("splits", list(splits.compactMap(\.json))),
            ("change", changes.last?.change.json), ("drills", list(drills.map(\.json))),
            ("choices", list(choices.map(\.json))),
        ]
        return all.compactMap { name, value in value.map { JSONMember(name: name, value: $0) } }
    }
}
