// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Glibc
import Primitives
import QuotedText
import ServerCredentials
package import Session
import TextFormats

/// A `TokensFile` while it is edited. It keeps comments and invalid lines.
package struct TokenList {
    private var lines: [String]

    package init(_ text: String = "") {
        lines = text.split(whereSeparator: \.isNewline).map(String.init)
    }

    package var text: String { lines.map { $0 + "\n" }.joined() }

    static func newToken() throws(CommandFailure) -> (token: String, hash: [UInt8]) {
        let token = "rt1_" + Hex.encode(try CommandFailure.explaining { try EntropySource().bytes(32) })
        return (token, SHA256.digest(Array(token.utf8)))
    }

    /// Whether a token has this name.
    package func has(_ name: String) -> Bool { role(of: name) != nil }

    func role(of name: String) -> Role? {
        let holders = lines.compactMap { Self.holder(in: $0) }
        return holders.first { $0.name == name }?.role
    }

    /// Creates a token, which replaces any of the same name.
    package mutating func create(_ name: String, _ role: Role) throws(CommandFailure) -> String {
        let new = try Self.newToken()
        revoke(name)
        add(name, role, hash: new.hash)
        return new.token
    }

    mutating func add(_ name: String, _ role: Role, hash: [UInt8]) {
        lines.append(TokensFile<Role>.Holder(name: name, role: role, hash: hash).line)
    }

    mutating func revoke(_ name: String) { lines.removeAll { Self.holder(in: $0)?.name == name } }

    mutating func revokeAll(of role: Role) { lines.removeAll { Self.holder(in: $0)?.role == role } }

    /// nil for a comment or an invalid line.
    private static func holder(in line: String) -> TokensFile<Role>.Holder? {
        TokensFile<Role>(Array(line.utf8)).holders.first
    }
}

extension TokenList {
    /// Creates a token, and adds its hash to the file of a gateway or a signer.
    package static func create<Kind: RawRepresentable & CaseIterable & Sendable>(
        _ name: String, _ role: Kind, inFile file: String, in session: any ToolSession
    ) throws -> String where Kind.RawValue == String {
        let (token, hash) = try newToken()
        let before = MemberFiles.exists(file) ? try MemberFiles.readText(file, "token file", in: session) : ""
        let holders = TokensFile<Kind>(Array(TokenList(before).text.utf8)).holders
        guard !holders.contains(where: { $0.name == name }) else {
            throw CommandFailure.failed(
                "\(file.quoted) already has a token for \(name.quoted).",
                hint: "Delete its line to revoke it, or use a different name.")
        }
        let gap = before.utf8.last ?? 0x0A == 0x0A ? "" : "\n"
        let line = gap + TokensFile<Kind>.Holder(name: name, role: role, hash: hash).line + "\n"
        // Appending keeps the file's owner, and works in a container that has the file mounted. Both texts are copied
        // for the calls.
        let descriptor = unsafe open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        guard descriptor >= 0, unsafe write(descriptor, line, line.utf8.count) == line.utf8.count,
            close(descriptor) == 0
        else {
            throw CommandFailure.system("\(file) cannot be written", errno)
        }
        return token
    }
}
