// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// Why share commitments cannot be read.
package struct CommitmentsFlaw: Error, Sendable {
    private enum Kind {
        case notJSON
        case field
        /// The object has unknown fields.
        case unknownField
    }

    private let kind: Kind
    /// The path to the field or object, such as `shares[3].alias`; empty for the commitments themselves.
    package let path: String

    static let notJSON = CommitmentsFlaw(kind: .notJSON, path: "")

    /// A field that is missing or has the wrong type.
    static func field(_ name: StaticString, of share: Int?) -> CommitmentsFlaw {
        CommitmentsFlaw(kind: .field, path: share.map { "shares[\($0)].\(name)" } ?? "\(name)")
    }

    static func unknownField(of share: Int?) -> CommitmentsFlaw {
        CommitmentsFlaw(kind: .unknownField, path: share.map { "shares[\($0)]" } ?? "")
    }

    /// The end of an error message.
    package var words: String {
        switch kind {
        case .notJSON: "they are not valid JSON"
        case .field: "the field \(path) is missing or has the wrong type"
        case .unknownField:
            path.isEmpty ? "they have an unknown field" : "\(path) has an unknown field"
        }
    }
}

extension ShareCommitments {
    /// The form in genesis answers and boot instructions.
    package var json: JSONValue {
        .fields([
            "namespace_name": .string(namespaceName), "namespace_nonce": .number(namespaceNonce),
            "manifest_hash": .list(of: manifestHash), "quorum_public_key": .list(of: quorumPublicKey),
            "threshold": .number(threshold), "epoch": .number(epoch),
            "shares": .array(
                shares.map { share in
                    .fields([
                        "x": .number(share.identifier), "alias": .string(share.member.alias),
                        "pub_key": .list(of: share.member.publicKey), "share_hash": .list(of: share.shareHash),
                    ])
                }),
            "signature": .list(of: signature),
            "successions": successions.isEmpty ? nil : .array(successions.map(\.json)),
        ])
    }

    /// Reads commitments from JSON text. ``check(against:)`` decides whether they are valid.
    ///
    /// - Throws: ``CommitmentsFlaw`` for the first field that is invalid or unknown.
    package static func decode(_ text: [UInt8]) throws(CommitmentsFlaw) -> ShareCommitments {
        guard let json = try? JSONValue(parsing: text) else { throw .notJSON }
        return try ShareCommitments(json)
    }

    /// Reads commitments from parsed JSON.
    package init(_ json: JSONValue) throws(CommitmentsFlaw) {
        let fields = CommitmentsFields(json: json, share: nil)
        var successions: [Succession] = []
        if let chain = json.member("successions") {
            guard case .array(let elements) = chain, !elements.isEmpty else { throw .field("successions", of: nil) }
            for element in elements { successions.append(try Succession(CommitmentsFields(json: element, share: nil))) }
        }
        guard case .array(let elements) = json.member("shares") else { throw .field("shares", of: nil) }
        var shares: [Entry] = []
        for (index, element) in elements.enumerated() {
            let fields = CommitmentsFields(json: element, share: index)
            let identifier = try fields.number("x")
            let member = QuorumMember(alias: try fields.text("alias"), publicKey: try fields.bytes("pub_key"))
            shares.append(
                Entry(
                    identifier: UInt8(clamping: identifier), member: member,
                    shareHash: try fields.bytes("share_hash", 64)))
            try fields.expect(4)
        }
        self.init(
            namespaceName: try fields.text("namespace_name"), namespaceNonce: try fields.number("namespace_nonce"),
            manifestHash: try fields.bytes("manifest_hash", 32),
            quorumPublicKey: try fields.bytes("quorum_public_key"), threshold: try fields.number("threshold"),
            epoch: try fields.number("epoch"), shares: shares, signature: try fields.bytes("signature", 64),
            successions: successions)
        try fields.expect(successions.isEmpty ? 8 : 9)
    }
}

/// Reads the fields of commitments, or of one share in them.
struct CommitmentsFields {
    let json: JSONValue
    let share: Int?

    func text(_ name: StaticString) throws(CommitmentsFlaw) -> String {
        guard case .string(let text) = json.member("\(name)") else { throw .field(name, of: share) }
        return text
    }

    func number(_ name: StaticString) throws(CommitmentsFlaw) -> UInt32 {
        guard case .integer(let integer) = json.member("\(name)"),
            let number = integer.uint64.flatMap(UInt32.init(exactly:))
        else { throw .field(name, of: share) }
        return number
    }

    func bytes(_ name: StaticString, _ count: Int? = nil) throws(CommitmentsFlaw) -> [UInt8] {
        guard let bytes = json.member("\(name)")?.bytes(count) else { throw .field(name, of: share) }
        return bytes
    }

    /// Refuses further fields, because their meaning could matter.
    func expect(_ count: Int) throws(CommitmentsFlaw) {
        guard case .object(let members) = json, members.count == count else { throw .unknownField(of: share) }
    }
}
