// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session

/// The people whom a command makes members: by the files of their public keys, or by their names at the gateway.
struct NewMembers {
    let all: [QuorumMember]
    /// Those whose keys came through the gateway.
    private let fetched: [JoinedMember]

    /// A member's name has no dot and no slash.
    static func isName(_ word: String) -> Bool { KeyName(word) != nil && !MemberFiles.exists(word) }

    /// - Parameter uploads: asked only if a word is a name.
    init(_ words: [String], in session: CommandSession, uploads: () async throws -> Uploads) async throws {
        let names = words.filter(Self.isName)
        let known = names.isEmpty ? nil : try await uploads()
        try self.init(names: names, among: known, files: words.filter { !names.contains($0) }, in: session)
    }

    init(names: [String], among known: Uploads?, files: [String] = [], in session: CommandSession) throws {
        let missing = names.filter { known?.upload(.memberKey, named: $0) == nil }
        guard missing.isEmpty else {
            throw CommandFailure.failed(
                "Still waiting for \(missing.map(\.quoted).joined(separator: ", ")) to join. Nothing was changed.",
                hint: "Check the spelling, and ask them to run renclave join with their invitation. Or specify a "
                    + "public key file, NAME.pub.")
        }
        fetched = try names.compactMap { known?.upload(.memberKey, named: $0) }.map { try JoinedMember($0) }
        all =
            try files.map { try QuorumMember(ofFile: $0, in: session) }
            + fetched.map { QuorumMember(alias: $0.name, publicKey: $0.key.bytes) }
    }

    var cameThroughGateway: Bool { !fetched.isEmpty }

    /// Has the user compare each key from the gateway with its owner, and shows the words of the others.
    func compare(by comparison: ComparisonOptions, in session: CommandSession) throws(CommandFailure) {
        try requireUse(of: comparison.words)
        let ofFiles = all.filter { member in !fetched.contains { $0.name == member.alias } }
        try SpokenWords.remark(on: ofFiles.sorted(), to: session.output)
        for member in fetched {
            try comparison.about(member.name, isAlone: fetched.count == 1).confirm(
                SpokenWords(of: member.key), of: "the key of \(member.name.quoted)",
                source: "renclave join showed to \(member.name.quoted)", in: session)
        }
        for given in comparison.words {
            var isUsed = false
            for member in all where !isUsed { isUsed = try Self.matches(given, member) }
            guard !isUsed else { continue }
            throw .failed(
                "One of the --words options matches no new member's key. Nothing was changed.",
                hint: "Pass the words of each new member once. If you did, a key may be missing or replaced.")
        }
    }

    /// A gateway that leaves out a member would otherwise get a key for fewer people than the script names.
    private func requireUse(of words: [String]) throws(CommandFailure) {
        let named = words.filter { $0.contains("=") }.map { String($0.prefix { $0 != "=" }) }
        let absent = named.filter { name in !all.contains { $0.alias == name } }
        guard !absent.isEmpty else { return }
        throw .failed(
            "--words names \(absent.map(\.quoted).joined(separator: ", ")), whom this command wouldn't add as a "
                + "member. Nothing was changed.",
            hint: "Check the spelling and the invitations, or list every new member by name.")
    }

    private static func matches(_ given: String, _ member: QuorumMember) throws(CommandFailure) -> Bool {
        let prefix = "\(member.alias)="
        let words = given.hasPrefix(prefix) ? String(given.dropFirst(prefix.count)) : given
        guard !words.contains("="), let key = try? QuorumPublicKey(member.publicKey) else { return false }
        return try SpokenWords(of: key).match(words)
    }
}

extension QuorumMember {
    /// A member whose public key is in a file with their name, up to the first dot.
    fileprivate init(ofFile path: String, in session: CommandSession) throws(CommandFailure) {
        let name = path.split(separator: "/").last?.split(separator: ".").first.map(String.init) ?? ""
        guard KeyName(name) != nil else {
            throw .failed("The file \(path.quoted) must be named after the member, for example alice.pub.")
        }
        self.init(alias: name, publicKey: try PublicKeyFile.read(path, "public key", in: session).bytes)
    }
}
