// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
import QuotedText
package import Session

extension OwnKey {
    /// Reads, for a trial, the keys of as many share members as the threshold asks for, in the order of the members.
    ///
    /// - Parameter directory: has a file `ALIAS.secret` for each member. If there are too few of these, the other
    ///   `.secret` files are matched by their public keys. Members beyond the threshold need no file.
    package static func forTrial(
        from directory: String,
        for members: CheckedMembers,
        passphraseFile: String?,
        in session: any ToolSession
    ) throws(CommandFailure) -> [OwnKey] {
        let names = Directory.files(in: directory).filter { $0.hasSuffix(".secret") }
        let ownNames = members.set.members.map { "\($0.alias).secret" }
        var keys: [Int: MemberKey] = [:]
        func read(_ name: String) throws(CommandFailure) -> MemberKey {
            try KeyFile.read(Directory.path(of: name, in: directory), passphraseFile: passphraseFile, in: session)
        }
        for (index, name) in ownNames.enumerated() where keys.count < members.threshold {
            // Matches the name in any Unicode normalization form.
            guard let name = names.first(where: { $0 == name }) else { continue }
            let pair = try read(name)
            guard pair.publicKey == members.keys[index] else {
                let alias = members.set.members[index].alias
                throw .failed(
                    """
                    The key for \(alias.quoted) in \(directory.quoted) is not the one that this member had when \
                    the quorum key was created.
                    """,
                    hint: "That key may be in \(KeptFile.name(for: name, .key(members.keys[index].fingerprint))).")
            }
            keys[index] = pair
        }
        var unread: [String] = []
        for name in names where keys.count < members.threshold && !ownNames.contains(name) {
            do {
                let pair = try read(name)
                if let index = members.keys.firstIndex(of: pair.publicKey) { keys[index] = pair }
            } catch {
                unread.append(name)
            }
        }
        guard keys.count == members.threshold else {
            throw .failed(
                "\(directory.quoted) contains only \(keys.count) of the \(members.threshold) required member keys.",
                hint: unread.isEmpty
                    ? "Put each member's key there as ALIAS.secret."
                    : "These files could not be read as keys: \(unread.map(\.quoted).joined(separator: ", ")).")
        }
        return keys.sorted { $0.key < $1.key }.map { index, pair in
            OwnKey(alias: members.set.members[index].alias, pair: pair)
        }
    }
}
