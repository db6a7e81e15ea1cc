// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import TextFormats

/// The token file of a gateway or a signer: lines of `NAME ROLE SHA256-OF-TOKEN-IN-HEX`, in which `#` begins a comment.
package struct TokensFile<Role: RawRepresentable & CaseIterable & Sendable>: Sendable where Role.RawValue == String {
    /// Who has a token.
    package struct Holder: Sendable {
        package let name: String
        package let role: Role
        /// The SHA-256 of the token: 32 bytes.
        package let hash: [UInt8]

        package init(name: String, role: Role, hash: [UInt8]) {
            self.name = name
            self.role = role
            self.hash = hash
        }

        fileprivate init?(words: [String]) {
            guard words.count == 3, words[0].isPlainName, let role = Role(rawValue: words[1]),
                let hash = Hex.decode(words[2]), hash.count == 32
            else { return nil }
            self.init(name: words[0], role: role, hash: hash)
        }

        /// Its line in the file, without a line ending.
        package var line: String { "\(name) \(role.rawValue) \(Hex.encode(hash))" }
    }

    /// In the order of the file. A hash counts only in its first line.
    package private(set) var holders: [Holder] = []
    /// Their numbers, from 1. The other lines still count, so that a typing error delays no revocation.
    package private(set) var invalidLines: [Int] = []

    /// Reads the file's text, which has no byte order mark.
    package init(_ bytes: [UInt8]) {
        let text = String(decoding: bytes, as: UTF8.self)
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = line.prefix { $0 != "#" }.split(whereSeparator: \.isWhitespace).map(String.init)
            if let holder = Holder(words: words), !holders.contains(where: { $0.hash == holder.hash }) {
                holders.append(holder)
            } else if !words.isEmpty {
                invalidLines.append(index + 1)
            }
        }
    }

    /// What is wrong with the first invalid line. It never repeats the line.
    package var flaw: String? {
        guard let line = invalidLines.first else { return nil }
        let roles = Role.allCases.map { $0.rawValue }.joined(separator: ", ")
        return "line \(line) must contain a name, a role (\(roles)) and the SHA-256 of a token that no other line uses"
    }

    /// Compares with every hash, in constant time. All of them have 32 bytes.
    package func holder(of token: Substring) -> Holder? {
        let hash = SHA256.hash(data: Array(token.utf8))
        var found: Int?
        for index in holders.indices where hash == holders[index].hash { found = index }
        return found.map { holders[$0] }
    }
}
