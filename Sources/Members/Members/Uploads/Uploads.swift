// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
package import GatewayAccess
import QuotedText
package import Session
import TextFormats

/// What people have left with a gateway for each other, and who has a token there. Nothing in it is verified.
package struct Uploads: Sendable {
    /// The oldest first.
    package let all: [Upload]
    /// The members and callers with a token. Only members and operators are told.
    package let invited: [Invitee]
    /// Whose token the tool has sent; nil if the gateway requires none.
    package let user: Invitee?

    package init(all: [Upload], invited: [Invitee], user: Invitee?) {
        self.all = all
        self.invited = invited
        self.user = user
    }

    /// Asks a gateway.
    package init(at address: GatewayAddress, in session: any ToolSession) async throws {
        self = try await GatewayClient.withClient(of: address, in: session) { try await $0.uploads() }
    }

    /// The names that have a token with this role.
    package func names(invitedAs role: Role) -> [String] { invited.filter { $0.role == role }.map(\.name) }

    /// The names of the uploads of one kind, each once.
    package func names(of kind: Upload.Kind) -> [String] {
        all.filter { $0.kind == kind }.map(\.name).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// The upload with a name: the last one from the token of the same name, or else the last one from anyone.
    package func upload(_ kind: Upload.Kind, named name: String) -> Upload? {
        let named = all.filter { $0.kind == kind && $0.name == name }
        return named.last { $0.sender == name } ?? named.last
    }
}

extension Upload {
    /// Reads the content.
    func read<Value>(_ noun: String, _ read: (JSONValue) throws -> Value?) throws(CommandFailure) -> Value {
        guard let json = try? JSONValue(parsing: Array(content.utf8)), let value = try? read(json) else {
            throw .failed(
                "The gateway has a damaged \(noun) under the name \(name.quoted).",
                hint: "Ask \((sender ?? "its owner").quoted) to upload it again.")
        }
        return value
    }
}

extension GatewayClient {
    /// The uploads at this gateway and its peers.
    package func uploads() async throws(CommandFailure) -> Uploads {
        try await call(UploadCalls.list, []).read(UploadCalls.list, from: address) {
            body throws(RequestError) in
            Uploads(
                // A later release can have more kinds and roles.
                all: try body[UploadCalls.uploads].compactMap { try? Upload($0) },
                invited: try body[UploadCalls.invited].compactMap { try? Invitee($0) },
                user: try body[UploadCalls.client].flatMap { try? Invitee($0) })
        }
    }

    /// Leaves something for the others.
    ///
    /// - Parameter notice: for the chat.
    package func upload(
        _ kind: Upload.Kind, named name: String, _ content: String, notice: String? = nil
    ) async throws(CommandFailure) {
        var object = JSONObject()
        object.write(Upload.Keys.keys.kind, kind)
        object.write(Upload.Keys.keys.name, name)
        object.write(Upload.Keys.keys.content, content)
        object.write(UploadCalls.notice, notice)
        try await call(UploadCalls.add, object.finished()).read(UploadCalls.add, from: address) { _ in }
    }
}
