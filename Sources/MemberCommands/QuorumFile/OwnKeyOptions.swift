// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import ArgumentParser
import Quorum

/// Which member runs a command: the same options on every command with a quorum file.
struct OwnKeyOptions: ParsableArguments {
    @Option(
        name: [.customLong("as"), .long],
        help: ArgumentHelp(
            "Your name in the quorum, if this machine has the keys of several members.", valueName: "name"))
    var alias: String?

    @Option(
        help: ArgumentHelp("Your secret key. (default: the one that renclave join created)", valueName: "file"),
        completion: .file())
    var key: String?

    @Option(
        help: ArgumentHelp("Read the passphrase of your key from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    /// All files that are read.
    var files: [String?] { [key, passphraseFile] }

    /// A member and their secret key.
    struct Member: Sendable {
        let alias: String
        let pair: QuorumKeyPair
    }

    /// Reads the key, which must belong to a member.
    func read(for members: CheckedMembers, in session: CommandSession) throws(CommandFailure) -> Member {
        let keys = try readAll(for: [members], in: session)
        guard let member = keys.first else { throw Self.noKey }
        return member
    }

    /// Reads the key.
    ///
    /// - Returns: nil if no option names a member, and this machine has no member's key.
    func find(for members: CheckedMembers, in session: CommandSession) throws(CommandFailure) -> Member? {
        try readAll(for: [members], in: session).first
    }

    /// Reads all keys of one member in several sets. A member who renewed their key has two.
    ///
    /// - Returns: nothing if no option names a member, and this machine has no member's key.
    func readAll(for sets: [CheckedMembers], in session: CommandSession) throws(CommandFailure) -> [Member] {
        let people = sets.flatMap(\.people)
        if let key { return [try read(key, of: people, in: session)] }
        var entries = try MemberKeyring(in: session).entries(of: people, in: session)
        if let alias {
            guard people.contains(where: { $0.0 == alias }) else {
                throw .failed("There is no \(alias.quoted) in this quorum.", hint: Self.names(people))
            }
            entries.removeAll { $0.alias != alias }
            guard !entries.isEmpty else {
                throw .failed("The key of \(alias.quoted) is not on this machine.", hint: "Name it with --key.")
            }
        }
        guard Set(entries.map(\.alias)).count <= 1 else {
            throw .failed(
                "This machine has the keys of several members.",
                hint: "Add --as with your name: \(entries.map(\.alias.quoted).joined(separator: ", ")).")
        }
        return try entries.map { (entry) throws(CommandFailure) in
            guard MemberFiles.exists(entry.path) else {
                throw .failed("Your secret key \(entry.path) is missing.", hint: "Put your copy there.")
            }
            return try read(entry.path, of: people, in: session)
        }
    }

    static let noKey = CommandFailure.failed(
        "The key of no member is on this machine.",
        hint: "Run this on the machine where you ran renclave join, or name your key with --key.")

    private func read(
        _ path: String, of people: [(String, QuorumPublicKey)], in session: CommandSession
    ) throws(CommandFailure) -> Member {
        let pair = try KeyFile.read(path, passphraseFile: passphraseFile, in: session)
        guard let owner = people.first(where: { $0.1 == pair.publicKey })?.0 else {
            throw .failed("This key belongs to none of the members.", hint: Self.names(people))
        }
        guard alias.map({ $0 == owner }) ?? true else {
            throw .failed("This is the key of \(owner.quoted), not of \((alias ?? "").quoted).")
        }
        return Member(alias: owner, pair: pair)
    }

    private static func names(_ people: [(String, QuorumPublicKey)]) -> String {
        "The members are \(people.map(\.0.quoted).joined(separator: ", "))."
    }
}

extension OwnKeyOptions {
    /// A member of the manifest set. Without a manifest, the options must say who it is.
    func approver(under manifest: CheckedManifest?, in session: CommandSession) throws(CommandFailure) -> Member {
        if let manifest { return try read(for: manifest.manifestSet, in: session) }
        guard let key, let alias else {
            throw .misuse("Name your quorum file with --quorum, or use --key and --alias.")
        }
        session.output.remark("Not compared: the quorum key. Use --manifest.")
        return Member(alias: alias, pair: try KeyFile.read(key, passphraseFile: passphraseFile, in: session))
    }
}

extension OwnKeyOptions.Member {
    func approval(of message: [UInt8]) throws(CommandFailure) -> OperationApproval {
        OperationApproval(
            memberAlias: alias,
            signature: try CommandFailure.making("approval") { () throws(QuorumError) in try pair.sign(message) })
    }
}
