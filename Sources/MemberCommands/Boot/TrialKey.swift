// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Quorum

/// The secret key of a member of a trial, for whom this process acts.
struct TrialKey: Sendable {
    let alias: String
    let pair: QuorumKeyPair

    /// Reads the keys of as many share members as the threshold asks for, in the order of the members.
    ///
    /// - Parameter directory: has a file `ALIAS.secret` for each member. If there are too few of these, the other
    ///   `.secret` files are matched by their public keys. Members beyond the threshold need no file.
    static func read(
        from directory: String,
        for members: CheckedMembers,
        passphraseFile: String?,
        in session: CommandSession
    ) throws(CommandFailure) -> [TrialKey] {
        let names = Directory.files(in: directory).filter { $0.hasSuffix(".secret") }
        let ownNames = members.set.members.map { "\($0.alias).secret" }
        var keys: [Int: QuorumKeyPair] = [:]
        func read(_ name: String) throws(CommandFailure) -> QuorumKeyPair {
            try KeyFile.read(Directory.path(of: name, in: directory), passphraseFile: passphraseFile, in: session)
        }
        for (index, name) in ownNames.enumerated() where keys.count < members.threshold {
            // Matches the name in any Unicode normalization form.
            guard let name = names.first(where: { $0 == name }) else { continue }
            let pair = try read(name)
            guard pair.publicKey == members.keys[index] else {
                let alias = members.set.members[index].alias
                throw .failed(
                    "The key of \(alias.quoted) in \(directory.quoted) is not the one that they had at the genesis.",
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
                "\(directory.quoted) contains \(keys.count) of the \(members.threshold) share members' keys "
                    + "that are needed.",
                hint: unread.isEmpty
                    ? "Put each member's key there as ALIAS.secret."
                    : "These files could not be read as keys: \(unread.map(\.quoted).joined(separator: ", ")).")
        }
        return keys.sorted { $0.key < $1.key }.map { index, pair in
            TrialKey(alias: members.set.members[index].alias, pair: pair)
        }
    }
}

/// The options for the members' keys of a trial, the same on every command.
struct TrialKeyOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            """
            Continue until the enclave has the key, with the members' secret keys (ALIAS.secret) from a directory. For \
            trials only.
            """,
            valueName: "directory"
        ),
        completion: .directory
    )
    var keys: String?

    @Option(
        help: ArgumentHelp("Read the passphrase of all keys from a file.", valueName: "file"),
        completion: .file()
    )
    var passphraseFile: String?

    @OptionGroup var accepted: AttestationOptions

    @Flag(help: "Seal shares to a key that is not attested. For experiments only.")
    var insecureDevelopment = false

    /// The options for the keys, for a hint that repeats the command.
    var words: String {
        (keys.map { " --keys \($0.shellWord)" } ?? "") + (insecureDevelopment ? " --insecure-development" : "")
    }

    /// All files that are read besides the keys.
    var files: [String?] { [passphraseFile] + accepted.files }

    func validate() throws {
        guard !insecureDevelopment || !accepted.isGiven else {
            throw ValidationError("--insecure-development verifies nothing, so it excludes --root and --policy.")
        }
        guard keys != nil || passphraseFile == nil else {
            throw ValidationError("--passphrase-file needs --keys.")
        }
    }

    /// The keys of as many members as are needed; nil without --keys.
    func read(for members: CheckedMembers, in session: CommandSession) throws(CommandFailure) -> [TrialKey]? {
        guard let keys else { return nil }
        guard insecureDevelopment || accepted.isGiven else {
            throw .failed(
                "No verified attestation document shows who owns the ephemeral key, so anyone might read a "
                    + "share sealed to it.",
                hint: "Add --root or --policy to verify one. For experiments with worthless keys, add "
                    + "--insecure-development."
            )
        }
        return try TrialKey.read(from: keys, for: members, passphraseFile: passphraseFile, in: session)
    }
}
