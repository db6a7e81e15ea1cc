// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import TextFormats

/// What `POST /generate-seed` has in addition if the phrase is encrypted to a key of the client.
package enum SealedSeed {
    /// The answer.
    package static let answer = Answer()

    /// The answer.
    package struct Answer: FieldSet {
        package let phrase = Field(
            "sealed_phrase", Text(),
            "The plaintext response, encrypted to `recipient`, as an envelope in lowercase hex.")
        package let proof = Field(
            "proof", Digits(64).optional,
            "The enclave's signature over the request and `sealed_phrase`. Absent on a development enclave "
                + "without a manifest.")
        package let receipt = RulesCalls.receipt
    }

    /// One member's approval.
    package struct Approval: FieldSet {
        /// The fields.
        package static let keys = Approval()

        let memberAlias = Field(
            "member_alias", Text(Limits.aliasBytes), "The approver's name.")
        let signature = Field("signature", Bytes("a signature", 64), "The approver's signature.")
    }

    /// What members approve for a derived phrase.
    package struct Operation: FieldSet {
        /// The fields.
        package static let keys = Operation()

        package let kind = Field(
            "kind", Word("export"), "The type of operation: a derived phrase is exported to the recipient.")
        package let quorumKey = Field(
            "quorum_key_fingerprint", Digits(32), "The SHA-256 of the quorum key.")
        package let seedType = Field("seed_type", Text(), "The value from the request.")
        package let seedData = Field("seed_data", Text(), "The value from the request.")
        package let strength = Field("strength", Choice<SeedStrength>(), "Bits of entropy.")
        package let recipient = Field("recipient", Digits(Limits.publicKeyBytes), "The value from the request.")
    }
}

/// A member's approval of one operation: an element of `approvals`.
package struct OperationApproval: Equatable, Sendable {
    package let memberAlias: String
    /// 64 bytes.
    package let signature: [UInt8]

    package init(memberAlias: String, signature: [UInt8]) {
        self.memberAlias = memberAlias
        self.signature = signature
    }

    package init(_ body: JSONBody) throws(RequestError) {
        memberAlias = try body[SealedSeed.Approval.keys.memberAlias]
        signature = try body[SealedSeed.Approval.keys.signature]
    }

    /// Reads an approval from a file, in the form of the request.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(file: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(file, Fields(SealedSeed.Approval.keys)))
    }

    /// The element as JSON.
    package var json: JSONValue { .fields(["member_alias": .string(memberAlias), "signature": .hex(signature)]) }

    /// Writes the element's fields.
    package func write(to object: inout JSONObject) {
        object.write(SealedSeed.Approval.keys.memberAlias, memberAlias)
        object.write(SealedSeed.Approval.keys.signature, signature)
    }
}

/// A request of `POST /generate-seed` with a recipient. Clients write it.
package struct SealedSeedRequest: Sendable {
    package let seed: SeedRequest
    /// 130 bytes.
    package let recipient: [UInt8]
    package let approvals: [OperationApproval]
    /// Milliseconds since 1970, UTC; required with approvals.
    package let validUntil: Int64?

    package init(
        seed: SeedRequest, recipient: [UInt8], approvals: [OperationApproval] = [], validUntil: Int64? = nil
    ) {
        self.seed = seed
        self.recipient = recipient
        self.approvals = approvals
        self.validUntil = validUntil
    }
}

extension SealedSeedRequest: BodyOfCall {
    private static var keys: GenerateSeed.Request { GenerateSeed.request }

    /// Reads the body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, GenerateSeed.call.request)
        seed = try SeedRequest(body)
        recipient = try body.require(try body[Self.keys.recipient], Self.keys.recipient)
        validUntil = try body[Self.keys.validUntil]
        var approvals: [OperationApproval] = []
        for approval in try body[Self.keys.approvals] ?? [] { approvals.append(try OperationApproval(approval)) }
        self.approvals = approvals
    }

    package var capacity: Int { seed.capacity + 1024 + 512 * approvals.count }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        seed.write(to: &object)
        object.write(Self.keys.recipient, recipient)
        object.write(Self.keys.approvals, approvals.isEmpty ? nil : approvals) { $1.write(to: &$0) }
        object.write(Self.keys.validUntil, validUntil)
    }
}

extension JSONObject {
    /// Writes the answer of an export.
    package mutating func write(_ phrase: SealedPhrase, receipt: Receipt?) {
        write(SealedSeed.answer.phrase, Hex.encode(phrase.envelope))
        write(SealedSeed.answer.proof, phrase.proof)
        write(SealedSeed.answer.receipt, receipt?.json.compact())
    }
}
