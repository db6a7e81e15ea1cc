// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Primitives
import TextFormats

/// A `TokensFile` while it is edited. It keeps comments and invalid lines.
package struct TokenList {
    private var lines: [String]

    package init(_ bytes: [UInt8] = []) {
        lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).map(String.init)
    }

    package var text: String { lines.map { $0 + "\n" }.joined() }

    static func newToken() throws(CommandFailure) -> (token: String, hash: [UInt8]) {
        let token = "rt1_" + Hex.encode(try CommandFailure.explaining { try EntropySource().bytes(32) })
        return (token, SHA256.digest(Array(token.utf8)))
    }

    /// Whether a token has this name.
    package func has(_ name: String) -> Bool { lines.contains { Self.word(0, of: $0) == name } }

    func role(of name: String) -> Role? {
        lines.first { Self.word(0, of: $0) == name }.flatMap { Role(rawValue: Self.word(1, of: $0)) }
    }

    /// Creates a token, which replaces any of the same name.
    package mutating func create(_ name: String, _ role: Role) throws(CommandFailure) -> String {
        let new = try Self.newToken()
        revoke(name)
        add(name, role, hash: new.hash)
        return new.token
    }

    mutating func add(_ name: String, _ role: Role, hash: [UInt8]) {
        lines.append(TokensFile.Holder(name: name, role: role, hash: hash).line)
    }

    mutating func revoke(_ name: String) { lines.removeAll { Self.word(0, of: $0) == name } }

    mutating func revokeAll(of role: Role) { lines.removeAll { Self.word(1, of: $0) == role.rawValue } }

    private static func word(_ index: Int, of line: String) -> String {
        String(line.split(whereSeparator: \.isWhitespace).dropFirst(index).first ?? "")
    }
}
