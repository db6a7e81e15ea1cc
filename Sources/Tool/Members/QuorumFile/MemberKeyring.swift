// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum

/// Where `renclave join` keeps the secret keys of this user: one folder for each quorum, and in it `NAME.secret` and
/// `NAME.pub` for each member.
package struct MemberKeyring: Sendable {
    /// A member whose secret key is on this machine.
    package struct Entry: Equatable, Sendable {
        /// The member's name in the quorum.
        package let alias: String
        package let path: String
    }

    private let directory: String

    /// `$XDG_DATA_HOME/renclave`, else `~/.local/share/renclave`.
    package init(in session: CommandSession) throws(CommandFailure) {
        // The XDG Base Directory Specification: relative paths are ignored.
        if let base = session.environment("XDG_DATA_HOME"), base.hasPrefix("/") {
            directory = Directory.path(of: "renclave", in: base)
        } else if let home = session.environment("HOME"), home.hasPrefix("/") {
            directory = Directory.path(of: ".local/share/renclave", in: home)
        } else {
            throw .misuse("There is no home directory for your key.", hint: "Name the key with --key.")
        }
    }

    /// The names of the folders.
    var quorums: [String] { Directory.files(in: directory) }

    /// The folder for the keys of a quorum.
    package func folder(of quorum: String) -> String {
        Directory.path(of: quorum, in: directory)
    }

    /// The members whose keys are here, in their order. ``CheckedMembers/people`` lists those of a set.
    package func entries(of people: [(String, QuorumPublicKey)], in session: CommandSession) -> [Entry] {
        var found: [Int: Entry] = [:]
        for path in publicKeyFiles() {
            guard let key = try? PublicKeyFile.read(path, "public key", in: session),
                let place = people.firstIndex(where: { $0.1 == key })
            else { continue }
            found[place] = Entry(alias: people[place].0, path: "\(path.dropLast(".pub".count)).secret")
        }
        return found.sorted { $0.key < $1.key }.map(\.value)
    }

    /// The paths of the public keys, for all quorums.
    package func publicKeyFiles() -> [String] {
        quorums.map(folder).flatMap { folder in
            Directory.files(in: folder).filter { $0.hasSuffix(".pub") }.map { Directory.path(of: $0, in: folder) }
        }
    }
}

extension CheckedMembers {
    /// The names and keys of all members, in their order.
    package var people: [(String, QuorumPublicKey)] { Array(zip(set.members.map(\.alias), keys)) }
}
