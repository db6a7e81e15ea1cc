// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import ProcessKit
import Quorum
import RuleEditing
import Rules
import SecretMemory
import Session
import Testing
import TextFormats

/// A file of rules, which changes as it does under the commands.
final class EditedRules {
    private static let keys = (1...9).compactMap { byte in
        let seed = [UInt8](repeating: UInt8(byte), count: 32)
        return try? QuorumKeyPair(seed: seed.span).publicKey.bytes
    }
    private static let people = ["quorum", "alice", "bob", "carol", "dora", "erik", "payouts", "agent", "refunds"]

    private let folder: TemporaryDirectory
    let manifest: CheckedManifest
    private let session = SilentSession()

    /// As `rules new` writes it, or `rules new --daily` with these terms.
    init(_ terms: DailyRules.Terms, isDaily: Bool = true) throws {
        folder = try TemporaryDirectory()
        manifest = try Self.twoOfThree()
        let caller = Self.entry(ofCaller: "payouts")
        let text =
            try isDaily
            ? DailyRules(terms).text(for: manifest, caller: caller, name: "payouts", in: session)
            : FirstRules(
                for: manifest, caller: caller, name: "payouts", on: terms.network, chainID: terms.chainID, coin: nil,
                in: session
            ).text
        _ = try folder.write(text, to: "rules.json")
    }

    deinit { folder.remove() }

    /// Writes nothing if it throws, or if the change changes nothing.
    @discardableResult
    func edit(_ change: (inout RulesDraft) throws -> Void) throws -> (before: SigningRules, after: SigningRules) {
        var draft = try RulesDraft(folder.file("rules.json"), under: manifest, in: session)
        try change(&draft)
        guard draft.isChanged else { return (draft.before, draft.before) }
        let after = try draft.finish(in: session)
        _ = try folder.write(String(decoding: after.bytes, as: UTF8.self), to: "rules.json")
        return (draft.before, after)
    }

    /// As the file has them now.
    var rules: SigningRules { get throws { try edit { _ in }.before } }

    /// Replaces the rules, as with an editor. They are for `payouts` and the derived wallets of the type `hot`.
    func write(_ rules: [String]) throws {
        let text = String(decoding: try edit { _ in }.before.bytes, as: UTF8.self)
        let head = try #require(text.split(separator: #""rules": ["#).first)
        let list = rules.enumerated().map { #"{"name":"\#($0)","callers":["payouts"],"seed_types":["hot"],\#($1)}"# }
        _ = try folder.write(#"\#(head)"rules": [\#(list.joined(separator: ","))]}"#, to: "rules.json")
    }

    static func entry(ofCaller name: String) -> JSONValue {
        .fields(["name": .string(name), "public_key": .hex(Array(key(of: name).prefix(65)))])
    }

    /// The caller with a key that no one else has in the rules.
    static func joined(_ name: String) -> JoinedCaller {
        JoinedCaller(name: name, point: Array(key(of: name).suffix(65)))
    }

    static func credential(of name: String) -> RulesDraft.Credential {
        .entry(.fields(["name": .string(name), "public_key": .hex(key(of: name))]))
    }

    private static func key(of name: String) -> [UInt8] { keys[people.firstIndex(of: name) ?? 0] }

    private static func twoOfThree() throws -> CheckedManifest {
        let members = MemberSet(
            threshold: 2, members: ["alice", "bob", "carol"].map { QuorumMember(alias: $0, publicKey: key(of: $0)) })
        let register = [UInt8](repeating: 1, count: 48)
        return try CheckedManifest(
            Manifest(
                version: .v2, namespace: Namespace(name: "test", nonce: 1, quorumKey: key(of: "quorum")),
                pivot: Pivot(hash: [UInt8](repeating: 9, count: 32), restart: .never), manifestSet: members,
                shareSet: members,
                enclave: NitroConfig(
                    pcr0: register, pcr1: register, pcr2: register, pcr3: register, awsRootCertificate: [1],
                    qosCommit: "")))
    }
}

/// It has no input and no output, and by default no home directory.
struct SilentSession: ToolSession, Reporter, CommandInput {
    var environment: @Sendable (String) -> String? = { _ in nil }
    let clock: @Sendable () -> Moment = { Moment(milliseconds: 1_800_000_000_000) }
    let timeLimit = Duration.zero
    let pins = TokenPINs()
    let isTerminal = false

    var withoutEnvironment: any ToolSession { self }
    var input: any CommandInput { self }
    var reporter: any Reporter { self }

    func remark(_ text: String) {}
    func suggest(_ text: String) {}
    func failure(_ failure: CommandFailure, of subject: String?) {}
    func read(limit: Int) throws(SecretInputError) -> [UInt8] { throw .cancelled }
    func line(limit: Int) throws(SecretInputError) -> [UInt8] { throw .cancelled }
    func secret(limit: Int) throws(SecretInputError) -> SecretBytes { throw .cancelled }

    func hiddenText(limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool) throws(SecretInputError) -> SecretBytes {
        throw .cancelled
    }

    func askForSecret(
        _ prompt: String, limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(SecretInputError) -> SecretBytes {
        throw .cancelled
    }
}
