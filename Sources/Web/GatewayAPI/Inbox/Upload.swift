// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol
import TextFormats

/// Something that one person leaves with the gateway for the others. The gateway doesn't read the content, and no one
/// trusts it: tools verify signatures, and people compare words.
package struct Upload: Equatable, Sendable {
    /// What the content claims to be.
    package enum Kind: String, CaseIterable, Sendable {
        case memberKey = "member_key"
        case callerKey = "caller_key"
        case wallet
        case quorumFile = "quorum_file"
        /// One earlier change of a quorum file that has become too long to upload whole.
        case quorumLink = "quorum_link"

        /// Whether it's all or part of a quorum file, which every role may read and which outlives its sender's token.
        package var isQuorumData: Bool { self == .quorumFile || self == .quorumLink }

        /// The size limit for the content, in bytes.
        package var mostBytes: Int { isQuorumData ? 1 << 18 : 1 << 11 }
    }

    package let kind: Kind
    package let name: String
    package let content: String
    /// The name of the token that sent it; nil if the gateway requires no token.
    package let sender: String?
    /// Milliseconds since 1970.
    package let time: Int64

    package init(_ kind: Kind, name: String, content: String, sender: String?, time: Int64) {
        self.kind = kind
        self.name = name
        self.content = content
        self.sender = sender
        self.time = time
    }

    /// Reads the body of `POST /uploads`.
    package init(request body: JSONBody, sender: String?, time: Int64) throws(RequestError) {
        let keys = Keys.keys
        self.init(
            try body[keys.kind], name: try body[keys.name], content: try body[keys.content], sender: sender, time: time)
        guard content.utf8.count <= kind.mostBytes else {
            throw RequestError(
                .outOfRange, keys.content.name, "can be at most \(kind.mostBytes) bytes for this kind of upload")
        }
    }

    /// Reads an entry of `GET /uploads`.
    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(request: body, sender: body[Keys.keys.sender], time: body[Keys.keys.time])
    }

    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let kind = Field("kind", Choice<Kind>(), "The type of content.")
        package let name = Field(
            "name", Text(Limits.aliasBytes, isVisible: true), "The name of the member, caller, wallet or quorum.")
        package let content = Field(
            "content", Text(1...Kind.quorumFile.mostBytes),
            "JSON, which the gateway doesn't read. Only quorum data can exceed \(Kind.wallet.mostBytes) bytes.")
        let sender = Field(
            "sender", Text(Limits.aliasBytes, isVisible: true).optional, "The name of the token that uploaded it.")
        let time = Field("time_ms", Whole<Int64>(ApprovalText.times), "When it arrived, in milliseconds since 1970.")
    }

    /// All fields.
    package static let fields = Fields(Keys.keys)

    /// Writes the fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.kind, kind)
        object.write(keys.name, name)
        object.write(keys.content, content)
        object.write(keys.sender, sender)
        object.write(keys.time, time)
    }
}

/// A person or a program that has a token.
package struct Invitee: Equatable, Sendable {
    private enum Keys {
        static let name = Field("name", Text(1...128, isVisible: true), "The name of the token.")
        static let role = Field("role", Choice<Role>(), "The token's role, which determines the calls it can make.")
    }

    static let fields = Fields([Keys.name, Keys.role])

    package let name: String
    package let role: Role

    package init(name: String, role: Role) {
        self.name = name
        self.role = role
    }

    /// Reads the fields.
    package init(_ body: JSONBody) throws(RequestError) {
        self.init(name: try body[Keys.name], role: try body[Keys.role])
    }

    /// Writes the fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.name, name)
        object.write(Keys.role, role)
    }
}

/// The calls that carry public keys, sealed wallets and the quorum file between people.
package enum UploadCalls {
    /// What the client may see.
    package static let uploads = Field(
        "uploads", List(Object(Upload.fields)),
        "The uploads, oldest first. The `seed` and `monitor` roles only see quorum files and their own uploads.")
    /// Who can join.
    package static let invited = Field(
        "invited", List(Object(Invitee.fields)),
        "This gateway's tokens with the `member` or `seed` role. Only visible to members and operators.")
    /// The client.
    package static let client = Field("you", Object(Invitee.fields).optional, "The token used for this request.")
    /// Gateways can have different token files.
    package static let senders = Field(
        "senders", List(Text()).optional, "For peers: the senders of uploads who have a token on this gateway.")
    /// For the chat.
    package static let notice = Field(
        "notice", Text(1...256, isVisible: true).optional,
        "For a quorum file: the message to send to the webhook (unverified).")

    /// `GET /uploads`.
    package static let list = Call(
        .get, "/uploads", "Lists the public keys, sealed wallets and quorum files on this instance and all its peers.",
        answer: .object(Fields([uploads, invited, client, AuditCalls.revision, senders])), access: .gateway,
        roles: [.monitor, .seed, .member, .peer], needsEntry: false)

    /// `POST /uploads`.
    package static let add = Call(
        .post, "/uploads", "Uploads a public key, a sealed wallet or a quorum file for others to fetch.",
        body: .required(Fields([Upload.Keys.keys.kind, Upload.Keys.keys.name, Upload.Keys.keys.content, notice])),
        sample: "@upload.json", answer: .object(.none), access: .gateway, roles: [.seed, .member], needsEntry: false)
}
