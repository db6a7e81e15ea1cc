// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Quorum
package import Session

/// The members of a trial quorum with their secret keys, all created together.
package struct GeneratedMembers: Sendable {
    /// A member and their new key.
    package struct Member: Sendable {
        package let alias: String
        package let pair: QuorumKeyPair
        /// The path for the secret key.
        package let path: String
    }

    package let all: [Member]

    /// Creates the keys.
    ///
    /// - Parameter directory: for the secret keys.
    package init(count: Int, prefix: String, directory: String) throws(CommandFailure) {
        let entropy = EntropySource()
        var members: [Member] = []
        for (alias, path) in Self.places(count: count, prefix: prefix, directory: directory) {
            let pair = try CommandFailure.making("secret keys") { () throws(QuorumError) in
                try QuorumKeyPair.generate(from: entropy)
            }
            members.append(Member(alias: alias, pair: pair, path: path))
        }
        all = members
    }

    /// Each member's alias and the path of the secret key.
    package static func places(count: Int, prefix: String, directory: String) -> [(alias: String, path: String)] {
        (1...count).map { ("\(prefix)\($0)", "\(directory)/\(prefix)\($0).secret") }
    }

    /// The members as both sets of a genesis contain them: sorted by the bytes of their aliases, as QuorumOS's client
    /// expects.
    package func set(threshold: Int) -> MemberSet {
        let members = all.sorted { $0.alias.utf8.lexicographicallyPrecedes($1.alias.utf8) }
        return MemberSet(
            threshold: UInt32(clamping: threshold),
            members: members.map { QuorumMember(alias: $0.alias, publicKey: $0.pair.publicKey.bytes) }
        )
    }
}
