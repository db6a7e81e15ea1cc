// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Quorum
import Testing
import TextFormats

@testable import CommandKit
@testable import Members
@testable import Session

@Suite("renclave manifest approve")
struct ManifestApproveTests {
    let folder: TrialFolder
    let quorum: TrialQuorum

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum(namespace: "trial/one")
        try folder.write(quorum.manifest.encoded(), "manifest.json")
        try folder.write(TrialQuorum.secret("alice"), "alice.secret")
        try folder.write(TrialQuorum.secret("mallory"), "mallory.secret")
    }

    private func arguments(
        _ file: String = "manifest.json",
        key: String = "alice",
        alias: String = "alice"
    ) -> [String] {
        [
            "manifest", "approve", folder.path(of: file), "--key", folder.path(of: "\(key).secret"), "--alias", alias,
            "--state", folder.path(of: "deep/state"),
        ]
    }

    /// Approves the manifest by its hash.
    private func yes(_ file: String = "manifest.json") throws -> [String] {
        ["--yes", "--manifest-hash", Hex.encode(try OfferedManifest(folder.bytes(file)).hash)]
    }

    private func isApproval(_ text: String) throws -> Bool {
        let approval = try Approval.decode(Array(text.utf8))
        try quorum.pairs[0].publicKey.verify(approval.signature, of: quorum.genesis.manifest.hash)
        return approval == (try quorum.approval("alice"))
    }

    @Test("the approval is printed in QuorumOS's format, and the manifest is shown on standard error")
    func approves() async throws {
        let run = try await RecordedSession.run(arguments() + yes())
        #expect(run.status == .done)
        #expect(try isApproval(run.output))
        #expect(run.errors.contains("Manifest      version 2, hash \(Hex.encode(quorum.genesis.manifest.hash))\n"))
        #expect(run.errors.contains("Environment   none\n"))
    }

    @Test("at a terminal, only yes confirms the approval")
    func confirmation() async throws {
        for answer in ["yes", "Yes "] {
            let yes = await RecordedSession.run(arguments(), typed: [answer])
            #expect(yes.status == .done)
            #expect(yes.errors.hasSuffix("Approve this manifest? Type yes to confirm: "))
        }
        for answer in [["y"], ["no"], [""], []] {
            let run = await RecordedSession.run(arguments(), typed: answer)
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.hasSuffix("Error: Not confirmed. Nothing was changed.\n"))
        }
    }

    @Test("without a terminal, --yes is needed")
    func noTerminal() async {
        let run = await RecordedSession.run(arguments())
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(run.errors.hasPrefix("Error: This command asks for confirmation, but there is no terminal.\n"))
    }

    @Test("--output takes a file or a directory, and replaces no approval without --force")
    func output() async throws {
        let run = try await RecordedSession.run(arguments() + yes() + ["--output", folder.path])
        let path = folder.path(of: "alice-trial-one-7.approval")
        #expect(run.status == .done)
        #expect(run.output == "Approved: \(Directory.path(of: "alice-trial-one-7.approval", in: folder.path))\n")
        #expect(try isApproval(folder.text("alice-trial-one-7.approval")))
        let again = try await RecordedSession.run(arguments() + yes() + ["--output", path])
        #expect(again.status == .failed)
        #expect(again.output.isEmpty)
        let forced = try await RecordedSession.run(arguments() + yes() + ["--json", "--force", "--output", path])
        #expect(forced.status == .done)
        let answer = try JSONValue(parsing: Array(forced.output.utf8))
        #expect(answer.member("output") == .string(path))
        #expect(answer.member("manifest_hash") == .string(Hex.encode(quorum.genesis.manifest.hash)))
        #expect(try isApproval(try answer.required("approval").line))
    }

    @Test("only members of the manifest set can approve")
    func strangers() async throws {
        let alias = try await RecordedSession.run(arguments(alias: "mallory") + yes())
        #expect(alias.status == .failed)
        #expect(
            alias.errors.hasSuffix(
                """
                Error: "mallory" isn't a member of the manifest set. To see the members, run: renclave manifest show \
                FILE\n
                """))
        let key = try await RecordedSession.run(arguments(key: "mallory") + yes())
        #expect(key.status == .failed)
        #expect(
            key.errors.hasSuffix(
                "Error: Your key doesn't match the key for \"alice\" in the manifest set. Check --key and --alias.\n"))
        #expect((alias.output + key.output).isEmpty)
        #expect(!FileManager.default.fileExists(atPath: folder.path(of: "deep")))
    }

    @Test("an invalid manifest is not approved")
    func unsound() async throws {
        var manifest = quorum.manifest
        manifest.shareSet.threshold = 1
        try folder.write(manifest.encoded(), "unsound.json")
        let run = try await RecordedSession.run(arguments("unsound.json") + yes("unsound.json"))
        #expect(run.status == .failed)
        #expect(
            run.errors.hasSuffix(
                """
                Error: The manifest is invalid: the threshold of the share set is 1, which isn't valid for 3 \
                members.\n
                """))
    }

    @Test("a manifest that does not match the request is not approved")
    func ownCopy() async throws {
        let request = try folder.write(TrialQuorum(namespace: "trial/two").request.line, "request.json")
        let run = await RecordedSession.run(arguments() + ["--yes", "--request", request])
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(run.errors.hasSuffix(#"  differs: the namespace is "trial/one", not "trial/two""# + "\n"))
    }

    @Test("--yes needs --request or --manifest-hash")
    func nothingIdentified() async throws {
        let hash = String(repeating: "1", count: 64)
        for more in [[], ["--pivot-hash", hash], ["--pcrs", "p"]] {
            let run = await RecordedSession.run(arguments() + ["--yes"] + more)
            #expect(run.status == .misuse)
            #expect(run.errors.contains("--yes requires --request or --manifest-hash"))
        }
    }

    @Test("there is a warning if nothing is compared")
    func nothingCompared() async throws {
        let run = await RecordedSession.run(arguments(), typed: ["yes"])
        #expect(run.status == .done)
        #expect(run.errors.contains("Warning: Nothing was compared, so this shows only what the file claims."))
    }

    @Test("the manifest must match the given hash, pivot hash and measurements")
    func known() async throws {
        let registers = ["a0", "a1", "a2"].map { String(repeating: $0, count: 48) }
        let lines = registers.enumerated().map { "\($1) PCR\($0)\n" }.joined()
        let pcrs = try folder.write(lines, "pcrs")
        let others = try folder.write(lines.replacing("a2", with: "b2"), "other-pcrs")
        let noPCRs = try folder.write("PCR0\n", "no-pcrs")
        let pivot = String(repeating: "11", count: 32)
        let all = try await RecordedSession.run(arguments() + yes() + ["--pcrs", pcrs, "--pivot-hash", pivot])
        #expect(all.status == .done)
        #expect(
            all.errors.hasSuffix(
                """
                The manifest's hash matches --manifest-hash.
                The pivot's hash matches --pivot-hash.
                PCR0, PCR1 and PCR2 match --pcrs.

                """))
        let zeros = String(repeating: "0", count: 64)
        let cases: [([String], String)] = [
            (["--yes", "--manifest-hash", zeros], "The manifest's hash differs from --manifest-hash"),
            (try yes() + ["--pivot-hash", zeros], "The pivot's hash differs from --pivot-hash"),
            (try yes() + ["--pcrs", others], "The manifest's PCR2 differs from --pcrs"),
            (try yes() + ["--pcrs", noPCRs], "The --pcrs file must have one line each for PCR0, PCR1 and PCR2"),
        ]
        for (more, sentence) in cases {
            let run = await RecordedSession.run(arguments() + more)
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("Error: \(sentence)"))
        }
        let short = await RecordedSession.run(arguments() + ["--yes", "--manifest-hash", "11"])
        #expect(short.status == .misuse)
    }

    @Test("the highest approved nonce is recorded, and a lower one is refused without --rollback")
    func nonces() async throws {
        try folder.write(quorum.manifest(nonce: 6).encoded(), "older.json")
        try folder.write(quorum.manifest(nonce: 8).encoded(), "newer.json")
        let first = try await RecordedSession.run(arguments("older.json") + yes("older.json"))
        let second = try await RecordedSession.run(arguments("newer.json") + yes("newer.json"))
        #expect([first.status, second.status] == [.done, .done])
        #expect(try folder.permissions("deep/state/nonces.json") == 0o600)
        #expect(try folder.permissions("deep/state") == 0o700)
        let lower = try await RecordedSession.run(arguments() + yes())
        #expect(lower.status == .failed)
        #expect(lower.output.isEmpty)
        #expect(
            lower.errors.hasSuffix(
                """
                Error: This manifest conflicts with what you previously accepted in the namespace "trial/one": you \
                accepted nonce 8, but this manifest has nonce 7.
                  hint: If all members agreed to this, add --rollback.

                """))
        let allowed = try await RecordedSession.run(arguments() + yes() + ["--rollback"])
        #expect(allowed.status == .done)
        #expect(allowed.errors.contains("Warning: you accepted nonce 8"))
        let record = try JSONValue(parsing: folder.bytes("deep/state/nonces.json"))
        let entries = try record.required("namespaces").elements()
        #expect(entries.count == 1)
        #expect(entries[0].member("nonce") == .number(8))
    }

    @Test("a different manifest with the same nonce is refused, but the same one can be approved again")
    func sameNonce() async throws {
        try folder.write(quorum.manifest(nonce: 7, arguments: ["--evil"]).encoded(), "other.json")
        for _ in 0..<2 {
            #expect(try await RecordedSession.run(arguments() + yes()).status == .done)
        }
        let other = try await RecordedSession.run(arguments("other.json") + yes("other.json"))
        #expect(other.status == .failed)
        #expect(other.errors.contains("you accepted a different manifest with the same nonce"))
    }

    @Test("a new quorum key needs --new-quorum-key, and returning to the old one needs --rollback")
    func otherKey() async throws {
        try folder.write(TrialQuorum(namespace: "trial/one", nonce: 9).manifest.encoded(), "reborn.json")
        #expect(try await RecordedSession.run(arguments() + yes()).status == .done)
        let run = try await RecordedSession.run(arguments("reborn.json") + yes("reborn.json"))
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(
            run.errors.hasSuffix(
                """
                Error: This manifest conflicts with what you previously accepted in the namespace "trial/one": you \
                accepted a different quorum key, \(quorum.fingerprint).
                  hint: If all members agreed on a new key, add --new-quorum-key.

                """))
        let allowed = try await RecordedSession.run(
            arguments("reborn.json") + yes("reborn.json") + ["--new-quorum-key"])
        #expect(allowed.status == .done)
        #expect(allowed.errors.contains("Warning: you accepted a different quorum key, \(quorum.fingerprint).\n"))
        #expect(try await RecordedSession.run(arguments("reborn.json") + yes("reborn.json")).status == .done)
        #expect(try await RecordedSession.run(arguments() + yes()).status == .failed)
        #expect(try await RecordedSession.run(arguments() + yes() + ["--rollback"]).status == .done)
    }

    @Test("--new-quorum-key does not allow a lower nonce for a known key")
    func newKeyOnly() async throws {
        try folder.write(quorum.manifest(nonce: 6).encoded(), "older.json")
        #expect(try await RecordedSession.run(arguments() + yes()).status == .done)
        let run = try await RecordedSession.run(arguments("older.json") + yes("older.json") + ["--new-quorum-key"])
        #expect(run.status == .failed)
        #expect(run.errors.contains("you accepted nonce 7, but this manifest has nonce 6"))
    }

    @Test("an approval by another command in the meantime is noticed before the record is written")
    func race() async throws {
        let state = folder.path(of: "race")
        let session = CommandSession(
            environment: { _ in nil }, input: RecordedSession.Input(),
            output: CommandOutput(isTerminal: false, standardOutput: { _ in }, standardError: { _ in }),
            timeLimit: .seconds(1))
        let allowance = NonceMemory.Allowance(rollback: false, newQuorumKey: false)
        let newer = try CheckedManifest(quorum.manifest(nonce: 8))
        var slow = try NonceMemory(directory: state, allowing: allowance, in: session)
        try slow.check(quorum.genesis.manifest, in: session)
        var fast = try NonceMemory(directory: state, allowing: allowance, in: session)
        try fast.remember(newer, in: session)
        #expect(throws: CommandFailure.self) { try slow.remember(quorum.genesis.manifest, in: session) }
        let record = try JSONValue(parsing: folder.bytes("race/nonces.json"))
        #expect(try record.required("namespaces").elements().map { $0.member("nonce") } == [.number(8)])
        #expect(try folder.permissions("race/nonces.lock") == 0o600)
    }

    @Test("a damaged record of nonces is an error")
    func damaged() async throws {
        try folder.write("{}", "deep/state/nonces.json")
        let run = try await RecordedSession.run(arguments() + yes())
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(run.errors.contains("is damaged"))
    }

    @Test("the record is in XDG_STATE_HOME, or else in the home directory")
    func defaultState() async throws {
        let line = try Array(arguments().dropLast(2)) + yes()
        let state = await RecordedSession.run(
            line, environment: ["XDG_STATE_HOME": folder.path(of: "xdg"), "HOME": folder.path(of: "home")])
        #expect(state.status == .done)
        #expect(try folder.permissions("xdg/renclave/nonces.json") == 0o600)
        let home = await RecordedSession.run(
            line, environment: ["XDG_STATE_HOME": "relative", "HOME": folder.path(of: "home")])
        #expect(home.status == .done)
        #expect(try folder.permissions("home/.local/state/renclave/nonces.json") == 0o600)
        let none = await RecordedSession.run(line)
        #expect(none.status == .misuse)
        #expect(none.errors.hasSuffix("hint: Specify a directory with --state.\n"))
    }

    @Test("no approval is given if its nonce cannot be recorded")
    func noMemory() async throws {
        try folder.write("", "file")
        let line = try Array(arguments().dropLast(1)) + [folder.path(of: "file/state")] + yes()
        let run = await RecordedSession.run(line)
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
    }
}
