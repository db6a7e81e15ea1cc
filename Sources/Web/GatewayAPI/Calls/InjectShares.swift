// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol
import TextFormats

/// `POST /enclave/inject-shares`.
package enum InjectShares {
    /// The declaration.
    package static let call = Call(
        .post, "/enclave/inject-shares",
        "Accepts one or more shares, and rebuilds the key as soon as there are enough.",
        body: .required(Fields(request)), sample: "@shares.json", answer: .object(Fields(answer)),
        reasons: [
            .wrongState, .manifestNotApproved, .namespaceMismatch, .unknownMember, .badShare, .shareStillEncrypted,
            .sealedShareRequired, .approvalRequired, .badApproval, .keyMismatch, .stateUnwritable,
        ],
        roles: [.member], needsEntry: true)

    /// The request.
    static let request = Request()
    /// The answer.
    package static let answer = Answer()

    /// The request.
    package struct Request: FieldSet {
        let namespaceName = NamespaceKeys.name
        let namespaceNonce = NamespaceKeys.nonce
        let shares = Field("shares", List(Object(Share.keys), 1...Limits.members), "The shares.")
    }

    /// One share of the request.
    package struct Share: FieldSet {
        static let keys = Share()
        package static let combinations: [Fields.Combination] = [
            .init(has: ["decrypted_share"], lacks: ["sealed_share", "approval"]),
            .init(has: ["sealed_share"], lacks: ["decrypted_share"]),
        ]

        let memberAlias = Field(
            "member_alias", Text(Limits.aliasBytes, isVisible: true),
            "The member that the share belongs to.")
        let plain = Field(
            // An encrypted share is accepted here, because the enclave's answer explains what to do with it.
            "decrypted_share", Hidden(Bytes("a share", 33, or: 130)).optional,
            "The share, decrypted by its member. Not allowed in production. Either `decrypted_share` or `sealed_share` "
                + "is required."
        )
        let sealed = Field(
            "sealed_share", Bytes("a sealed share", 130).optional,
            "The share, encrypted by its member to `ephemeral_key`.")
        let approval = Field(
            "approval", Object(Approval.keys).optional,
            "The member's approval, sent with `sealed_share`. Required in production.")
    }

    struct Approval: FieldSet {
        static let keys = Approval()

        let signature = Field("signature", Bytes("a signature", 64), "The member's signature.")
        let rulesVersion = Field(
            "rules_version", Whole<Int64>().optional,
            "The highest rules version that the member has seen. The default is 0.")
        let freezes = Field("freezes", Freeze.list.optional, "The active freezes that the member knows about.")
    }

    /// The answer if at least one share was accepted.
    package struct Answer: FieldSet {
        package let isWhole = Field("success", Truth(), "Whether the enclave holds the key.")
        package let state = Field("state", Choice<Phase>(), "The state after the call.")
        package let quorumKey = Field(
            "reconstructed_quorum_key", Bytes("a public key", Limits.publicKeyBytes).optional,
            "The quorum key, once it is rebuilt.")
        package let received = Field(
            "shares_received", Whole<UInt32>(), "How many distinct shares the enclave has received.")
        package let threshold = Field("threshold", Whole<UInt32>(), "How many shares are needed to rebuild the key.")
        package let shares = Field(
            "shares", List(Object(Judgement.keys)), "The result for each share in the request.")
        package let hint = Field("hint", Text().optional, "What to do about a share that was not accepted.")
    }

    /// The result for one share.
    package struct Judgement: FieldSet {
        /// The fields.
        package static let keys = Judgement()

        package let memberAlias = Field("member_alias", Text(), "The member that the share belongs to.")
        package let isAccepted = Field("accepted", Truth(), "Whether it was accepted.")
        package let reason = Field(
            "reason", Choice<InjectSharesResult.Flaw>().optional, "Why it was not accepted.")
    }
}

/// A share as its member sends it: an element of `shares`, and the output of `renclave share seal`.
package struct OfferedShare: Sendable {
    /// The share itself.
    package enum Content: Sendable {
        /// Decrypted, and therefore secret.
        case plain(RedactedText)
        case sealed([UInt8], approval: [UInt8]?)
    }

    package let memberAlias: String
    package let content: Content

    package init(memberAlias: String, _ content: Content) {
        self.memberAlias = memberAlias
        self.content = content
    }

    init(_ share: JSONBody) throws(RequestError) {
        let keys = InjectShares.Share.keys
        try share.refuse(keys.sealed, beside: keys.plain)
        try share.refuse(keys.approval, beside: keys.plain)
        memberAlias = try share[keys.memberAlias]
        if let secret = try share[keys.plain] {
            content = .plain(secret)
            return
        }
        guard let sealed = try share[keys.sealed] else {
            throw RequestError(
                .missingField, field: share.path(keys.sealed),
                message: "The field \"\(share.path(keys.sealed))\" is required.",
                hint: "a development enclave also accepts \"decrypted_share\"")
        }
        content = .sealed(sealed, approval: try share[keys.approval].map(ApprovalOfShare.init)?.bytes)
    }
}

extension OfferedShare {
    /// Writes the element's fields.
    package func write(to object: inout JSONObject) {
        let keys = InjectShares.Share.keys
        object.write(keys.memberAlias, memberAlias)
        switch content {
        case .plain(let share): object.write(keys.plain, share)
        case .sealed(let share, let approval):
            object.write(keys.sealed, share)
            guard let approval else { return }
            object.write(keys.approval) { ApprovalOfShare(packed: approval).write(to: &$0) }
        }
    }
}

/// The request of `POST /enclave/inject-shares`.
package struct SharesBody: BodyOfCall {
    package let namespaceName: String
    package let namespaceNonce: UInt32
    package let shares: [OfferedShare]

    package init(namespaceName: String, namespaceNonce: UInt32, shares: [OfferedShare]) {
        self.namespaceName = namespaceName
        self.namespaceNonce = namespaceNonce
        self.shares = shares
    }

    /// Reads a body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, InjectShares.call.request)
        namespaceName = try body[NamespaceKeys.name]
        namespaceNonce = try body[NamespaceKeys.nonce]
        shares = try Self.shares(of: body)
    }

    /// Reads a file with one share or a list of shares, in the form of the request.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package static func shares(in file: [UInt8]) throws(RequestError) -> [OfferedShare] {
        let text = file.dropFirst(SavedText.markLength(file.span))
        let isList = text.first { !SavedText.isWhiteSpace($0) } == UInt8(ascii: "[")
        let (start, end) = isList ? (#"{"shares":"#, "}") : (#"{"shares":["#, "]}")
        let body = Array(start.utf8) + text + end.utf8
        return try shares(of: JSONBody(body, InjectShares.call.request))
    }

    private static func shares(of body: JSONBody) throws(RequestError) -> [OfferedShare] {
        var shares: [OfferedShare] = []
        for share in try body[InjectShares.request.shares] { shares.append(try OfferedShare(share)) }
        return shares
    }

    package var capacity: Int { 512 + 1024 * shares.count }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(NamespaceKeys.name, namespaceName)
        object.write(NamespaceKeys.nonce, namespaceNonce)
        object.write(InjectShares.request.shares, shares) { $1.write(to: &$0) }
    }

    /// The request for the enclave.
    package var request: InjectSharesRequest {
        InjectSharesRequest(
            namespaceName: namespaceName, namespaceNonce: namespaceNonce,
            shares: shares.map { share in
                switch share.content {
                case .plain(let secret): .init(memberAlias: share.memberAlias, plain: SecretField(count: secret.count))
                case .sealed(let bytes, let approval):
                    .init(memberAlias: share.memberAlias, sealed: bytes, approval: approval)
                }
            })
    }

    /// The decrypted shares, in their order.
    package var secrets: [RedactedText] {
        shares.compactMap { if case .plain(let secret) = $0.content { secret } else { nil } }
    }
}

extension ApprovalOfShare: BodyOfCall {
    private static var keys: InjectShares.Approval { .keys }

    /// Reads the file of an approval.
    package init(_ bytes: [UInt8]) throws(RequestError) { try self.init(JSONBody(bytes, Fields(Self.keys))) }

    fileprivate init(_ body: JSONBody) throws(RequestError) {
        let open = try body[Self.keys.freezes]?.map(Freeze.init) ?? []
        try self.init(
            signature: body[Self.keys.signature], rulesVersion: UInt64(body[Self.keys.rulesVersion] ?? 0),
            freezes: open.isEmpty ? [] : FreezeLog(open: open).text)
    }

    package func write(to object: inout JSONObject) {
        object.write(Self.keys.signature, signature)
        object.write(Self.keys.rulesVersion, rulesVersion == 0 ? nil : Int64(clamping: rulesVersion))
        object.write(Self.keys.freezes, (try? FreezeLog(text: freezes))?.open) { $1.write(to: &$0) }
    }
}
