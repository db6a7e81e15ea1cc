// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
package import Session

/// Where `renclave join` keeps the secret keys of this user: one folder for each quorum, and in it `NAME.secret` and
/// `NAME.pub` for each member.
package struct MemberKeyring: Sendable {
    /// A member whose secret key is on this machine.
    package struct Entry: Equatable, Sendable {
        /// The member's name in the quorum.
        package let alias: String
        package let path: String
    }

    private let data: DataFolder

    /// - Throws: ``CommandFailure`` if the user has no home directory.
    package init(in session: any ToolSession) throws(CommandFailure) {
        data = try DataFolder(in: session)
    }

    /// The folder for the keys of a quorum.
    package func folder(of quorum: String) -> String {
        data.folder(of: quorum)
    }

    /// The members whose keys are here, in their order. ``CheckedMembers/people`` lists those of a set.
    package func entries(of people: [(String, QuorumPublicKey)], in session: any ToolSession) -> [Entry] {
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
        data.quorums.map(folder).flatMap { folder in
            Directory.files(in: folder).filter { $0.hasSuffix(".pub") }.map { Directory.path(of: $0, in: folder) }
        }
    }
}
