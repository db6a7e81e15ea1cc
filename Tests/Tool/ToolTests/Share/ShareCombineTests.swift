// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import MemberFormats
import Quorum
import Testing
import TextFormats

@testable import Session

@Suite("renclave share combine")
struct ShareCombineTests {
    let folder: TrialFolder
    let quorum: TrialQuorum

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        try folder.write(Hex.encode(quorum.genesis.manifest.quorumKey.bytes) + "\n", "quorum_key.pub")
        try folder.write(quorum.answer.line, "genesis.json")
        try folder.write(quorum.share("alice"), "1.share")
        try folder.write(Hex.encode(quorum.share("bob")) + "\n", "2.share")
        try folder.write(JSONValue.list(of: quorum.share("carol")).line, "3.share")
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private func run(_ shares: [String], _ more: [String]) async -> RecordedSession {
        await RecordedSession.run(
            ["share", "combine", "--share"] + shares.map(path) + ["--output", path("quorum.secret")] + more)
    }

    private var byKey: [String] { ["--public-key", path("quorum_key.pub")] }
    private var byGenesis: [String] { ["--genesis", path("genesis.json")] }

    private func expectNothingWritten() {
        #expect(!FileManager.default.fileExists(atPath: path("quorum.secret")))
    }

    @Test(
        "enough shares, in any format and order, restore the secret key in a file for its owner only",
        arguments: [["1.share", "2.share"], ["3.share", "1.share"], ["2.share", "3.share", "1.share"]]
    )
    func combined(shares: [String]) async throws {
        for target in [byKey, byGenesis] {
            let run = await run(shares, target + ["--force", "--no-passphrase"])
            #expect(run.status == .done)
            let text = try folder.text("quorum.secret")
            #expect(text.utf8.count == 65)
            #expect(try folder.permissions("quorum.secret") == 0o600)
            #expect(try SeedFile.read(Array(text.utf8).span).publicKey == quorum.genesis.manifest.quorumKey)
            #expect(run.output.contains(quorum.fingerprint))
            #expect(!(run.output + run.errors).contains(text.dropLast()))
        }
    }

    @Test("QuorumOS's shares restore its seed, with its genesis output in either layout")
    func vectors() async throws {
        let vectors = try GenesisVectors.read()
        for (index, share) in vectors.plainShares.enumerated() { try folder.write(share, "\(index + 1).share") }
        for output in [vectors.current, vectors.legacy] {
            try folder.write(try #require(Hex.decode(output.borsh)), "genesis.json")
            let run = await run(["1.share", "2.share"], byGenesis + ["--force", "--no-passphrase"])
            #expect(run.status == .done)
            #expect(try folder.text("quorum.secret") == vectors.quorumMasterSeed + "\n")
        }
    }

    @Test("--json prints the path of the file, the public key and its fingerprint")
    func json() async throws {
        let run = await run(["1.share", "2.share"], byKey + ["--json", "--no-passphrase"])
        #expect(
            try JSONValue(parsing: Array(run.output.utf8))
                == .fields([
                    "secret_file": .string(path("quorum.secret")),
                    "public_key": .string(Hex.encode(quorum.genesis.manifest.quorumKey.bytes)),
                    "fingerprint": .string(quorum.fingerprint),
                ])
        )
    }

    @Test("the key is encrypted if a passphrase is given")
    func passphrase() async throws {
        let passphrase = try folder.write("pass", "passphrase")
        let run = await run(["1.share", "2.share"], byKey + ["--passphrase-file", passphrase])
        #expect(run.status == .done)
        let text = Array(try folder.text("quorum.secret").utf8)
        let isEncrypted = EncryptedKeyFile.isEncrypted(text.span)
        #expect(isEncrypted)
        let pair = try EncryptedKeyFile.open(text.span, passphrase: Array("pass".utf8).span)
        #expect(pair.publicKey == quorum.genesis.manifest.quorumKey)
    }

    @Test("without a terminal, no key is written unless a passphrase is given or refused")
    func noPassphrase() async {
        let run = await run(["1.share", "2.share"], byKey)
        #expect(run.status == .misuse)
        #expect(run.errors.contains("Add --passphrase-file FILE, or --no-passphrase"))
        expectNothingWritten()
    }

    @Test("a wrong share is refused, and identified if the genesis is given")
    func wrongShare() async throws {
        var share = try quorum.share("bob")
        share[9] ^= 1
        try folder.write(share, "2.share")
        let byKey = await run(["1.share", "2.share"], byKey)
        #expect(byKey.status == .failed)
        #expect(byKey.errors.hasPrefix("Error: These shares do not produce this quorum key. Nothing was written.\n"))
        let byGenesis = await run(["1.share", "2.share"], byGenesis)
        #expect(byGenesis.status == .failed)
        #expect(
            byGenesis.errors == """
                Error: The share in file 2 is not the one that "bob" received in this genesis.\n  hint: Check that the \
                share and the genesis come from the same ceremony.\n
                """)
        expectNothingWritten()
    }

    @Test("a share that is not from the given genesis is refused")
    func otherGenesis() async throws {
        let other = try TrialQuorum(nonce: 8)
        try folder.write(other.answer.line, "genesis.json")
        let foreign = await run(["1.share", "2.share"], byGenesis)
        #expect(foreign.status == .failed)
        #expect(
            foreign.errors == """
                Error: The share in file 1 is not the one that "alice" received in this genesis.\n  hint: Check that \
                the share and the genesis come from the same ceremony.\n
                """)
        try folder.write([4] + quorum.share("carol").dropFirst(), "3.share")
        try folder.write(quorum.answer.line, "genesis.json")
        let number = await run(["1.share", "3.share"], byGenesis)
        #expect(
            number.errors
                == "Error: The share in file 2 is not from this genesis: its number is 4, but the genesis has 3 "
                + "shares.\n  hint: Check that the share and the genesis come from the same ceremony.\n"
        )
        expectNothingWritten()
    }

    @Test("a duplicate, encrypted or invalid share is refused with the number of its file")
    func places() async throws {
        let cases: [([UInt8], String)] = [
            (try quorum.share("alice"), "Files 1 and 2 both contain share number 1. Pass each share only once."),
            ([UInt8](repeating: 0, count: 33), "The share in file 2 is invalid: its number is 0."),
            (
                quorum.genesis.output.memberOutputs[1].encryptedShare,
                """
                The share in file 2 is still encrypted.\n  hint: The member who owns it can decrypt it with: \
                renclave share decrypt
                """
            ),
            ([1, 2, 3], "File 2 doesn't contain a 33-byte share (raw, in hexadecimal or as a JSON array)."),
        ]
        for (share, sentence) in cases {
            try folder.write(share, "2.share")
            let run = await run(["1.share", "2.share"], byKey)
            #expect(run.status == .failed)
            #expect(run.errors == "Error: \(sentence)\n")
        }
        let missing = await run(["1.share", "9.share"], byKey)
        #expect(missing.errors == "Error: The share in file 2 cannot be read: No such file or directory.\n")
        expectNothingWritten()
    }

    @Test("an existing file is kept without --force")
    func present() async throws {
        try folder.write("older", "quorum.secret")
        #expect(await run(["1.share", "2.share"], byKey).status == .failed)
        #expect(try folder.text("quorum.secret") == "older")
    }

    @Test("a missing output directory is an error")
    func unwritable() async throws {
        let arguments = ["share", "combine", "--share", path("1.share"), "--share", path("2.share")]
        let output = ["--output", path("missing/quorum.secret"), "--no-passphrase"]
        let run = await RecordedSession.run(arguments + byKey + output)
        #expect(run.status == .failed)
        #expect(run.errors.hasSuffix("cannot be written: No such file or directory.\n"))
    }

    @Test(
        "misuse ends with exit status 2",
        arguments: [
            ["--share", "a", "b", "--output", "o"], ["--share", "a", "--public-key", "k", "--output", "o"],
            ["--share", "a", "b", "--public-key", "k"], ["--output", "o", "--public-key", "k"],
            ["--share", "a", "b", "--public-key", "k", "--genesis", "g", "--output", "o"],
            ["--share", "-", "-", "--public-key", "k", "--output", "o"],
            ["hunter2", "--share", "a", "b", "--public-key", "k", "--output", "o"],
            ["--share", "a", "b", "--public-key", "k", "--output", "-"],
        ]
    )
    func misuse(arguments: [String]) async {
        let run = await RecordedSession.run(["share", "combine"] + arguments)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
    }
}
