// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Primitives
import Quorum
import Testing

@testable import GatewayAccess
@testable import Session

@Suite("misuse of the member commands")
struct MisuseTests {
    /// None of these files exists, so a command that reads one before it detects the misuse fails with status 1.
    @Test(
        "an invalid gateway address is reported before any file is read",
        arguments: [
            ["boot", "genesis", "--request", "/nowhere/r", "--output", "/nowhere/d/"],
            ["boot", "standard", "--manifest", "/nowhere/m"], ["boot", "standard", "--directory", "/nowhere"],
            ["share", "inject", "--share-json", "/nowhere/s", "--manifest", "/nowhere/m"],
            [
                "share", "seal", "--key", "/nowhere/k", "--alias", "a", "--manifest", "/nowhere/m",
                "--insecure-development", "--state", "/nowhere/state",
            ],
        ]
    )
    func address(arguments: [String]) async {
        let run = await RecordedSession.run(arguments, environment: ["RENCLAVE_URL": "ftp://host"])
        #expect(run.status == .misuse)
        #expect(run.errors == "Error: RENCLAVE_URL \(GatewayAddress.rule).\n")
    }

    @Test(
        "a missing directory for the record of nonces is reported before any file is read",
        arguments: [
            ["manifest", "approve", "/nowhere/m", "--key", "/nowhere/k", "--alias", "a"],
            [
                "share", "seal", "--key", "/nowhere/k", "--alias", "a", "--manifest", "/nowhere/m",
                "--insecure-development",
            ],
        ]
    )
    func state(arguments: [String]) async {
        let run = await RecordedSession.run(arguments, typed: [])
        #expect(run.status == .misuse)
        #expect(run.errors.hasPrefix("Error: Can't store the record of nonces because there is no home directory.\n"))
    }

    @Test("--passphrase-prompt without a terminal is reported before any file is read")
    func passphrase() async throws {
        let combine = [
            "share", "combine", "--share", "/nowhere/1", "/nowhere/2", "--genesis", "/nowhere/g", "--output",
        ]
        for line in [combine + ["/nowhere/k"], ["key", "generate", "alice", "--directory", "/nowhere/d"]] {
            let run = await RecordedSession.run(line + ["--passphrase-prompt"])
            #expect(run.status == .misuse)
            #expect(run.errors.hasPrefix("Error: --passphrase-prompt needs a terminal.\n"))
        }
    }

    @Test(
        "an unexpected argument is not printed",
        arguments: [
            ["manifest", "show", "m"], ["manifest", "hash", "m"], ["manifest", "verify", "m"],
            ["manifest", "join", "m"], ["manifest", "approve", "m", "--key", "k", "--alias", "a"],
            ["boot", "genesis", "--request", "r"], ["boot", "standard", "--manifest", "m"],
        ]
    )
    func stray(arguments: [String]) async {
        let run = await RecordedSession.run(arguments + ["s3cret"])
        #expect(run.status == .misuse)
        #expect(run.errors.hasPrefix("Error: Unexpected argument."))
        #expect(!(run.output + run.errors).contains("s3cret"))
    }

    @Test(
        "the name of a file that should contain a share is not printed",
        arguments: ["winner", "directory"]
    )
    func secretNames(name: String) async throws {
        let folder = try TrialFolder()
        try folder.write("", "winner-directory/file")
        try folder.write(TrialQuorum.secret("bob"), "bob.secret")
        let path = name == "directory" ? folder.path(of: "winner-directory") : name
        for line in [
            ["share", "inject", "--share-json", path, "--namespace-name", "n", "--namespace-nonce", "1"],
            ["share", "decrypt", "--key", folder.path(of: "bob.secret"), "--share", path],
        ] {
            let run = await RecordedSession.run(line)
            #expect(run.status == .failed)
            #expect(!(run.output + run.errors).contains("winner"))
        }
    }

    @Test("a file of decrypted shares may have up to 4096 bytes, and a file of sealed shares more")
    func plainShares() async throws {
        let folder = try TrialFolder()
        let plain = #"{"member_alias":"a","decrypted_share":"\#(String(repeating: "01", count: 33))"}"#
        let sealed = #"{"member_alias":"a","sealed_share":"\#(String(repeating: "01", count: 130))"}"#
        let line = [
            "share", "inject", "--namespace-name", "n", "--namespace-nonce", "1", "--url", "http://127.0.0.1:1",
        ]
        for (share, count, isRefused) in [(plain, 4096, false), (plain, 4097, true), (sealed, 4097, false)] {
            let text = share + String(repeating: " ", count: count - share.utf8.count)
            let path = try folder.write(text, "share.json")
            let run = await RecordedSession.run(line + ["--share-json", path])
            #expect(run.status == .failed)
            #expect(
                run.errors.contains("File 1 contains decrypted shares and exceeds the limit of 4096 bytes.")
                    == isRefused)
        }
    }

    @Test("a long list of share files is not taken for a seed phrase, but a phrase elsewhere is found")
    func manyShares() async {
        let names = "alice bob carol dave erin frank grace heidi ivan judy mallory niaj olivia"
            .split(separator: " ").map(String.init)
        let rest = ["--genesis", "/nowhere/g", "--output", "/nowhere/k"]
        let combine = await RecordedSession.run(["share", "combine", "--share"] + names + rest)
        #expect(combine.status == .failed)
        #expect(!combine.errors.contains("seed phrase"))
        let inject = await RecordedSession.run(["share", "inject", "--manifest", "/nowhere/m", "--share-json"] + names)
        #expect(inject.status == .failed)
        let phrase = "legal winner thank year wave sausage worth useful legal winner thank yellow"
        for line in [
            ["share", "combine", "--share", "a", "b", "--alias"] + phrase.split(separator: " ").map(String.init),
            ["share", "combine", "--share", phrase] + rest,
        ] {
            let run = await RecordedSession.run(line)
            #expect(run.status == .misuse)
            #expect(run.errors.contains("seed phrase"))
        }
    }

    @Test("there is a note if a passphrase is given for a key without one")
    func needlessPassphrase() async throws {
        let folder = try TrialFolder()
        let key = try folder.write(TrialQuorum.secret("bob"), "bob.secret")
        let run = await RecordedSession.run(["key", "show", key, "--passphrase-file", "/nowhere/p"])
        #expect(run.status == .done)
        #expect(run.errors == "Note: The secret key has no passphrase. The passphrase file was not used.\n")
    }
}
