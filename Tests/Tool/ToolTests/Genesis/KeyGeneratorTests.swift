// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import MemberFormats
import Protocol
import Quorum
import Synchronization
import Testing
import TextFormats

@testable import CommandKit
@testable import ExpertCommands
@testable import Members
@testable import Session

@Suite("genesis_key_generator")
struct KeyGeneratorTests {
    let folder: TrialFolder

    init() throws {
        folder = try TrialFolder()
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private func names(_ name: String = "") throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: path(name)).sorted()
    }

    private func run(
        members: Int = 3, threshold: Int = 2, output: String = "genesis_request.json", _ more: [String] = []
    ) async -> GeneratorSession {
        await GeneratorSession.run(
            ["--member-count", "\(members)", "--threshold", "\(threshold)", "--output", path(output)] + more)
    }

    // MARK: What it writes

    @Test("the request contains the public keys that belong to the secret files")
    func request() async throws {
        let run = await run(["--timestamp-ms", "1700000000000", "--organization-id", "org"])
        #expect(run.status == .done)
        let members = try (1...3).map { index -> JSONValue in
            let secret = try folder.text("genesis_request.keys/member\(index).secret")
            let pair = try SeedFile.read(Array(secret.utf8).span)
            #expect(!run.output.contains(secret.dropLast()))
            return .fields(["alias": .string("member\(index)"), "pub_key": .list(of: pair.publicKey.bytes)])
        }
        let expected = JSONValue.fields([
            "type": .string("ACTIVITY_TYPE_GENESIS_BOOT"),
            "timestampMs": .string("1700000000000"),
            "organizationId": .string("org"),
            "parameters": .fields([
                "namespace_name": .string("qos-namespace"), "namespace_nonce": .number(12_345),
                "manifest_members": .array(members), "share_members": .array(members), "threshold": .number(2),
                "pivot": .fields(["hash": .list(of: [UInt8](repeating: 0, count: 32)), "args": .array([])]),
                "dr_key": .null,
            ]),
        ])
        #expect(try folder.text("genesis_request.json") == expected.line + "\n")
    }

    @Test("only the owner can read the keys, and their directory contains nothing else")
    func modes() async throws {
        #expect(await run().status == .done)
        #expect(try names() == ["genesis_request.json", "genesis_request.keys"])
        #expect(try names("genesis_request.keys") == ["member1.secret", "member2.secret", "member3.secret"])
        #expect(try folder.permissions("genesis_request.keys") == 0o700)
        for index in 1...3 { #expect(try folder.permissions("genesis_request.keys/member\(index).secret") == 0o600) }
        #expect(try folder.permissions("genesis_request.json") == 0o644)
    }

    @Test("the request contains the given options, and the next command is printed")
    func options() async throws {
        let recovery = try TrialQuorum.pair("recovery").publicKey
        try folder.write(Hex.encode(recovery.bytes) + "\n", "dr.pub")
        let run = await run(
            output: "a b.json",
            [
                "--namespace-name", "trial", "--namespace-nonce", "7", "--alias-prefix", "m", "--keys-dir",
                path("keys"),
                "--pivot-hash", String(repeating: "ab", count: 32), "--dr-key", path("dr.pub"),
            ])
        #expect(run.status == .done)
        let request = try GenesisBootRequest(reading: folder.bytes("a b.json"))
        #expect(request.namespaceName == "trial")
        #expect(request.namespaceNonce == 7)
        #expect(request.shareSet == request.manifestSet)
        #expect(request.shareSet.threshold == 2)
        #expect(request.shareSet.members.map(\.alias) == ["m1", "m2", "m3"])
        #expect(request.pivotHash == [UInt8](repeating: 0xab, count: 32))
        #expect(request.recoveryKey == recovery.bytes)
        #expect(try names("keys") == ["m1.secret", "m2.secret", "m3.secret"])
        let next =
            "  renclave boot genesis --request '\(path("a b.json"))' --keys \(path("keys")) --insecure-development "
            + "--output ceremony\n"
        #expect(run.output.hasSuffix("\nNext, for a trial:\n" + next))
    }

    @Test("members are sorted by name, as QuorumOS's client expects")
    func order() async throws {
        #expect(await run(members: 11).status == .done)
        let request = try GenesisBootRequest(reading: folder.bytes("genesis_request.json"))
        let aliases = request.shareSet.members.map(\.alias)
        #expect(aliases.prefix(4) == ["member1", "member10", "member11", "member2"])
        #expect(aliases.count == 11 && request.manifestSet == request.shareSet)
    }

    @Test("an extra -- before the arguments is accepted")
    func stray() async throws {
        let run = await GeneratorSession.run(
            ["--", "--member-count", "2", "--threshold", "2", "--output", path("r.json")])
        #expect(run.status == .done)
        #expect(try names() == ["r.json", "r.keys"])
    }

    @Test("for an output without .json, the directory of the keys has its name plus .keys")
    func otherEnding() async throws {
        #expect(await run(output: "request").status == .done)
        #expect(try names() == ["request", "request.keys"])
    }

    @Test("the default timestamp is the current time in milliseconds, as a string")
    func timestamp() async throws {
        #expect(await run().status == .done)
        let json = try JSONValue(parsing: folder.bytes("genesis_request.json"))
        let text = try json.required("timestampMs").text()
        #expect(try #require(UInt64(text)) > 1_700_000_000_000)
    }

    @Test("255 members get 255 different keys")
    func most() async throws {
        let run = await run(members: 255, threshold: 255, ["--json"])
        #expect(run.status == .done)
        #expect(try names("genesis_request.keys").count == 255)
        let members = try JSONValue(parsing: Array(run.output.utf8)).required("members").elements()
        #expect(Set(try members.map { try $0.required("fingerprint").text() }).count == 255)
        #expect(try members[254].required("secret_file") == .string(path("genesis_request.keys/member255.secret")))
    }

    @Test("with --passphrase-file the keys are encrypted with that passphrase")
    func passphrase() async throws {
        try folder.write("pass\n", "passphrase")
        #expect(await run(members: 2, ["--passphrase-file", path("passphrase")]).status == .done)
        let text = try folder.bytes("genesis_request.keys/member2.secret")
        let pair = try EncryptedKeyFile.open(text.span, passphrase: Array("pass".utf8).span)
        let request = try GenesisBootRequest(reading: folder.bytes("genesis_request.json"))
        #expect(request.shareSet.members[1].publicKey == pair.publicKey.bytes)
    }

    // MARK: What it leaves alone

    @Test(
        "nothing is written if one of the files exists, except with --force",
        arguments: ["genesis_request.json", "genesis_request.keys/member3.secret"]
    )
    func present(name: String) async throws {
        try folder.write("older", name)
        let run = await run()
        #expect(run.status == .failed)
        #expect(
            run.errors.contains(
                "already exists. Nothing was written.\n  hint: Choose a different name, or add --force, ")
        )
        #expect(try folder.text(name) == "older")
        #expect(try names() == [name.prefix { $0 != "/" }.description])
        if name.contains("/") { #expect(try names("genesis_request.keys") == ["member3.secret"]) }
        #expect(await self.run(["--force"]).status == .done)
        #expect(try folder.text(name) != "older")
        #expect(try folder.text("\(name).old") == "older")
    }

    @Test("no key is left if the request cannot be written")
    func unwritable() async throws {
        let run = await run(output: "missing/r.json", ["--keys-dir", path("keys")])
        #expect(run.status == .failed)
        #expect(run.errors.hasSuffix("r.json cannot be written: No such file or directory.\n"))
        #expect(try names().isEmpty)
        try folder.write("", "directory/file")
        #expect(await self.run(output: "directory", ["--keys-dir", path("keys"), "--force"]).status == .failed)
        #expect(try names() == ["directory"])
    }

    @Test("an invalid recovery key is refused before anything is written")
    func badRecoveryKey() async throws {
        try folder.write("00", "dr.pub")
        #expect(await run(["--dr-key", path("dr.pub")]).status == .failed)
        #expect(try names() == ["dr.pub"])
    }

    // MARK: Misuse

    @Test(
        "an invalid number of members or threshold is misuse",
        arguments: [
            (1, 2, "--member-count must be between 2 and 255."), (0, 0, "--member-count must be between 2 and 255."),
            (256, 2, "--member-count must be between 2 and 255."), (-1, 2, "--member-count must be between 2 and 255."),
            (3, 1, "--threshold must be between 2 and 3, the number of members."),
            (3, 4, "--threshold must be between 2 and 3, the number of members."),
        ]
    )
    func numbers(members: Int, threshold: Int, sentence: String) async throws {
        let run = await run(members: members, threshold: threshold)
        #expect(run.status == .misuse)
        #expect(run.errors.contains(sentence))
        #expect(try names().isEmpty)
    }

    @Test(
        "invalid arguments are misuse, and an unexpected one is not printed",
        arguments: [
            ["hunter2"], ["--alias-prefix", "a/b"], ["--alias-prefix", "a.b"], ["--namespace-name", ""],
            ["--namespace-nonce", "4294967296"], ["--pivot-hash", "ab"], ["--frobnicate"],
            ["--passphrase-file", "-", "--dr-key", "-"], ["--passphrase-file", "x", "--passphrase-prompt"],
        ]
    )
    func words(more: [String]) async throws {
        let run = await run(more)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
        #expect(try names().isEmpty)
    }

    @Test("--help and --version are not errors", arguments: ["--help", "--version"])
    func answers(argument: String) async {
        let run = await GeneratorSession.run([argument])
        #expect(run.status == .done)
        #expect(!run.output.isEmpty)
    }
}

/// A whole command line of the generator, with recorded output.
private struct GeneratorSession {
    private final class Paper: Sendable {
        private let text = Mutex("")

        func add(_ more: String) { text.withLock { $0 += more } }

        var all: String { text.withLock { $0 } }
    }

    let status: CommandStatus
    let output: String
    let errors: String

    static func run(_ arguments: [String]) async -> Self {
        let (output, errors) = (Paper(), Paper())
        let session = CommandSession(
            environment: { _ in nil },
            input: RecordedSession.Input(),
            output: CommandOutput(
                isTerminal: false,
                standardOutput: { text throws(OutputError) in output.add(text) },
                standardError: { text throws(OutputError) in errors.add(text) }
            ),
            timeLimit: RecordedSession.endless
        )
        let status = await KeyGeneratorCommand.run(commandLine: arguments, in: session)
        return Self(status: status, output: output.all, errors: errors.all)
    }
}
