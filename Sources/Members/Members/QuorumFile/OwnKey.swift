// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAccess
package import Quorum
import QuotedText
package import Rules
package import Session

/// A member or an approver, and their secret key.
package struct OwnKey: Sendable {
    package let alias: String
    package let pair: MemberKey

    package init(alias: String, pair: MemberKey) {
        self.alias = alias
        self.pair = pair
    }

    /// Approves a manifest.
    package func approval(of manifest: CheckedManifest) throws(CommandFailure) -> Approval {
        Approval(
            signature: try pair.sign(manifest.hash), member: QuorumMember(alias: alias, publicKey: pair.publicKey.bytes)
        )
    }

    /// Approves rules or an operation, by the message that stands for them.
    package func approval(of message: [UInt8]) throws(CommandFailure) -> OperationApproval {
        OperationApproval(memberAlias: alias, signature: try pair.sign(message))
    }

    /// Signs that freezes may end under these rules.
    ///
    /// - Parameter quorumKey: the fingerprint.
    package func resumption(
        of freezes: [Freeze], under rules: RulesMark, quorumKey: [UInt8]
    ) throws(CommandFailure) -> SignedText {
        let text = Resumption(member: alias, freezes: freezes, rules: rules).text
        let message = TextPurpose.resumption.message(text, fingerprint: quorumKey)
        return SignedText(text, signature: try pair.sign(message), member: alias)
    }

    /// Signs a grant or a freeze.
    func sign(
        _ text: [UInt8], as purpose: TextPurpose, for quorumKey: QuorumPublicKey
    ) throws(CommandFailure) -> SignedText {
        SignedText(text, signature: try pair.sign(purpose.message(text, quorumKey)), member: alias)
    }
}

/// What a member says about where their key is.
package protocol OwnKeyChoices {
    /// The member's name; nil if this machine has the key of only one.
    var alias: String? { get }
    /// The key's file; nil for the one in the keyring.
    var key: String? { get }
    /// A file with the key's passphrase.
    var passphraseFile: String? { get }
}

extension OwnKeyChoices {
    /// Reads the key, which must belong to a member.
    package func read(for members: CheckedMembers, in session: any ToolSession) throws(CommandFailure) -> OwnKey {
        let keys = try readAll(for: [members], in: session)
        guard let member = keys.first else { throw .noOwnKey }
        return member
    }

    /// Reads the key.
    ///
    /// - Returns: nil if no option names a member, and this machine has no member's key.
    package func find(for members: CheckedMembers, in session: any ToolSession) throws(CommandFailure) -> OwnKey? {
        try readAll(for: [members], in: session).first
    }

    /// Reads all keys of one member in several sets. A member who renewed their key has two.
    ///
    /// - Returns: nothing if no option names a member, and this machine has no member's key.
    package func readAll(for sets: [CheckedMembers], in session: any ToolSession) throws(CommandFailure) -> [OwnKey] {
        let people = sets.flatMap(\.people)
        if let key { return [try read(key, of: people, in: session)] }
        var entries = try MemberKeyring(in: session).entries(of: people, in: session)
        if let alias {
            guard people.contains(where: { $0.0 == alias }) else {
                throw .failed("This quorum has no member named \(alias.quoted).", hint: Self.names(people))
            }
            entries.removeAll { $0.alias != alias }
            guard !entries.isEmpty else {
                throw .failed(
                    "The key for \(alias.quoted) is not on this machine.", hint: "Specify the key file with --key.")
            }
        }
        guard Set(entries.map(\.alias)).count <= 1 else {
            throw .failed(
                "This machine has keys for more than one member.",
                hint: "Add --as with your name: \(entries.map(\.alias.quoted).joined(separator: ", ")).")
        }
        return try entries.map { (entry) throws(CommandFailure) in
            guard MemberFiles.exists(entry.path) else {
                throw .failed("Your secret key \(entry.path) is missing.", hint: "Restore it from your backup.")
            }
            return try read(entry.path, of: people, in: session)
        }
    }

    private func read(
        _ path: String, of people: [(String, QuorumPublicKey)], in session: any ToolSession
    ) throws(CommandFailure) -> OwnKey {
        let pair = try KeyFile.read(path, passphraseFile: passphraseFile, in: session)
        guard let owner = people.first(where: { $0.1 == pair.publicKey })?.0 else {
            throw .failed("This key doesn't belong to any member.", hint: Self.names(people))
        }
        return try requireOwner(owner, of: pair)
    }

    private func requireOwner(_ owner: String, of pair: MemberKey) throws(CommandFailure) -> OwnKey {
        guard alias.map({ $0 == owner }) ?? true else {
            throw .failed("This key belongs to \(owner.quoted), not \((alias ?? "").quoted).")
        }
        return OwnKey(alias: owner, pair: pair)
    }

    private static func names(_ people: [(String, QuorumPublicKey)]) -> String {
        "The members are \(people.map(\.0.quoted).joined(separator: ", "))."
    }

    /// The name under which a member proposes or drops rules. It proves nothing, so no key is opened unless the options
    /// name only that.
    package func name(among members: CheckedMembers, in session: any ToolSession) throws(CommandFailure) -> String {
        if let alias { return alias }
        if key != nil { return try read(for: members, in: session).alias }
        let names = Set(try MemberKeyring(in: session).entries(of: members.people, in: session).map(\.alias))
        if let name = names.first, names.count == 1 { return name }
        if let profile = try? Profiles(in: session).current(),
            profile.gateways.allSatisfy({ $0.role == Role.seed.rawValue })
        {
            throw .misuse(
                "Your profile \(profile.name.quoted) is a caller profile. Only members can propose or drop rules.",
                hint: "Run this on a member's machine.")
        }
        throw .misuse("Add --as with your name.")
    }

    /// A member of the manifest set. Without a manifest, the options must say who it is.
    package func approver(
        under manifest: CheckedManifest?, in session: any ToolSession
    ) throws(CommandFailure) -> OwnKey {
        if let manifest { return try read(for: manifest.manifestSet, in: session) }
        guard let key, let alias else {
            throw .misuse("Specify your quorum file with --quorum, or use --key and --alias.")
        }
        session.reporter.remark("Not compared: the quorum key. To check it, pass --manifest.")
        return OwnKey(alias: alias, pair: try KeyFile.read(key, passphraseFile: passphraseFile, in: session))
    }
}

// MARK: People without a share

extension OwnKeyChoices {
    /// A member, or a person whom rules add. Such a person's key is where `renclave key generate` has left it.
    ///
    /// - Parameter rules: only tell the name that belongs to a key, so they may be unverified, old or missing.
    package func person(
        among members: CheckedMembers, orIn rules: SigningRules?, in session: any ToolSession
    ) throws(CommandFailure) -> OwnKey {
        func isMember(_ name: String?) -> Bool { members.people.contains { $0.0 == name } }
        if isMember(alias) { return try read(for: members, in: session) }
        let hint = """
            Specify your secret key with --key FILE. Approvers who aren't members can create a key with renclave key \
            generate.
            """
        guard let path = key ?? alias.map({ $0 + Self.suffix }) else {
            guard let member = try find(for: members, in: session) else {
                throw .failed("No member key was found on this machine.", hint: hint)
            }
            return member
        }
        guard key != nil || MemberFiles.exists(path) else {
            throw .failed(
                """
                This quorum has no member named \((alias ?? "").quoted), and \(path.quoted) doesn't exist in this \
                directory.
                """,
                hint: "\(Self.names(members.people)) \(hint)")
        }
        let pair = try KeyFile.read(path, passphraseFile: passphraseFile, in: session)
        let others = (rules?.approvers ?? []).compactMap { person in person.key.map { (person.name, $0) } }
        if let owner = (members.people + others).first(where: { $0.1 == pair.publicKey }) {
            return try requireOwner(owner.0, of: pair)
        }
        guard let name = alias ?? Self.name(inPath: path), !isMember(name) else {
            throw .failed(
                "This key doesn't belong to any member.",
                hint: #"If the rules list this key in "approvers", add --as with the name that they use for you."#)
        }
        session.reporter.remark(
            "You're signing as \(name.quoted), who is not a member. Your signature counts only if the rules "
                + "list this name and key in \"approvers\". To use a different name, pass --as.")
        return OwnKey(alias: name, pair: pair)
    }

    /// Whether the options point to one of these members, as far as that shows without a passphrase.
    package func mayBelong(to members: CheckedMembers, in session: any ToolSession) -> Bool {
        guard let key else {
            let entries = (try? MemberKeyring(in: session))?.entries(of: members.people, in: session) ?? []
            return entries.contains { alias == nil || $0.alias == alias }
        }
        return (alias ?? Self.name(inPath: key)).flatMap(members.index(ofAlias:)) != nil
    }

    private static var suffix: String { ".secret" }

    private static func name(inPath path: String) -> String? {
        guard let file = path.split(separator: "/").last, file.hasSuffix(suffix) else { return nil }
        return String(file.dropLast(suffix.count))
    }
}

extension CommandFailure {
    /// No option names a key, and the keyring has none of a member.
    package static var noOwnKey: Self {
        .failed(
            "No member key was found on this machine.",
            hint: "Run this on the machine where you ran renclave join, or specify your key with --key.")
    }
}
