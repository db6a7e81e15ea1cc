// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PassphraseHash
import Primitives
import Protocol
package import Quorum
import QuotedText
import SecretMemory
import SeedWords
package import Session
import TextFormats

/// Eight words by which people compare a key, a manifest or a passkey, aloud.
///
/// They are the first 88 bits of Argon2id over the bytes, in the English list of BIP39. The costly function keeps an
/// attacker from searching for two keys or manifests with the same words. ``NamedPasskey`` has its own hash.
package struct SpokenWords: Equatable, Sendable {
    private static let salt = Array("renclave words 1".utf8)
    private static let passes: UInt32 = 3
    private static let memoryKiB: UInt32 = 256 << 10
    private static let count = 8
    private static let list = WordlistLibrary.list(of: .english)

    private let words: [String]

    /// The words of a member's public key.
    package init(of key: QuorumPublicKey) throws(CommandFailure) {
        try self.init(key.bytes)
    }

    /// The words of a manifest, and so of its quorum key, members, thresholds and measurements.
    package init(of manifest: CheckedManifest) throws(CommandFailure) {
        try self.init(manifest.hash)
    }

    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        var digest = [UInt8](repeating: 0, count: Argon2id.keyBytes)
        do {
            var output = digest.mutableSpan
            try Argon2id.derive(
                from: bytes.span, salt: Self.salt, operations: Self.passes, memoryKiB: Self.memoryKiB, into: &output)
        } catch {
            throw .failed("There isn't enough memory to calculate the verification words. This requires 256 MB.")
        }
        self.init(digest: digest)
    }

    /// The words for the first bits of a hash.
    package init(digest: [UInt8]) {
        words = (0..<Self.count).map { position in
            let range = Self.list.range(of: Mnemonic.wordNumber(position, in: digest.span))
            return String(decoding: Self.list.published[range], as: UTF8.self)
        }
    }

    /// The whole list with spaces between its words, for the console's page.
    package static var vocabulary: String {
        String(decoding: list.published, as: UTF8.self).replacing("\n", with: " ")
    }

    /// The words with spaces between them.
    package var text: String { words.joined(separator: " ") }

    /// Shows the words that `renclave join` showed to these members, so that a replaced public key is noticed.
    package static func remark(on members: [QuorumMember], to output: any Reporter) throws(CommandFailure) {
        for member in members {
            output.remark("\(member.alias.quoted) joined with the words: \(try SpokenWords(member.publicKey).text)")
        }
        guard !members.isEmpty else { return }
        output.remark("Compare the words with each new member, in person or by phone. Stop if they differ.")
    }

    /// Whether a typed text has the same words. Capital letters, commas and additional spaces do not matter.
    package func match(_ typed: String) -> Bool {
        typed.lowercased().split { !$0.isLetter }.map(String.init) == words
    }
}
