// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing
import VectorKit

@testable import Session

/// Opens files that earlier releases wrote.
@Suite("files of earlier formats")
struct EarlierFormatTests {
    private func file(_ path: String) -> String {
        Vectors.ownFolder.appending(path: "files/\(path)").path(percentEncoded: false)
    }

    private func text(_ path: String) throws -> String {
        try String(contentsOfFile: file(path), encoding: .utf8)
    }

    @Test(
        "two members restore the key from their files, and get the phrase that the enclave gave",
        arguments: [("1/trial", "1/bob.secret"), ("2/treasury.quorum", "2/dave.secret")])
    func recovery(quorum: String, other: String) async throws {
        let version = quorum.prefix(1)
        let run = await RecordedSession.run([
            "recover", file(quorum), "--key", file("\(version)/alice.secret"), file(other), "--passphrase-file",
            file("1/passphrase.txt"), "--type", "wallet", "--data", "1",
        ])
        #expect(try run.output == text("\(version)/phrase.txt"), "\(run.errors)")
    }

    @Test("a share that was saved is the one that the member's key opens")
    func share() async throws {
        let folder = try TrialFolder()
        let key = try folder.write(text("1/alice.secret"), "alice.secret")
        let run = await RecordedSession.run([
            "share", "decrypt", "--key", key, "--alias", "alice", "--genesis",
            file("1/trial/genesis.json"), "--request", file("1/request.json"), "--output", folder.path(of: "share"),
        ])
        #expect(run.status == .done, "\(run.errors)")
        #expect(try folder.bytes("share") == Array(Data(contentsOf: URL(filePath: file("1/alice.share")))))
    }

    @Test("rules still decide, and an audit log still proves its receipt")
    func rules() async throws {
        let checked = await RecordedSession.run(["rules", "check", file("3/rules.json"), file("3/request.json")])
        #expect(checked.output.contains("payouts: permitted"), "\(checked.errors)")
        let verified = await RecordedSession.run([
            "audit", "verify", file("3/account.jsonl"), "--quorum", file("3/trial.quorum"), "--receipt",
            file("3/answer.json"),
        ])
        #expect(verified.status == .done, "\(verified.errors)")
    }

    @Test("rules with symbols and methods still decide, and an audit log with intents still tells its amounts")
    func intents() async throws {
        let checked = await RecordedSession.run(["rules", "check", file("4/rules.json"), file("4/request.json")])
        #expect(checked.output.contains("payouts: permitted\n"), "\(checked.errors)")
        let log = [file("4/audit.jsonl"), "--quorum", file("4/trial.quorum")]
        let verified = await RecordedSession.run(["audit", "verify"] + log + ["--receipt", file("4/answer.json")])
        #expect(verified.status == .done, "\(verified.errors)")
        #expect(await RecordedSession.run(["audit", "show"] + log).output.contains("pay 100,000 USDC"))
    }

    @Test("approvals that were saved still count")
    func approvals() async throws {
        let run = await RecordedSession.run([
            "manifest", "join", file("1/trial/genesis.json"), "--approval", file("1/alice.approval"),
            file("1/bob.approval"),
        ])
        #expect(run.errors == "2 of 2 approvals\n")
    }

    @Test("a member's tool still knows the highest nonce that it approved")
    func nonces() async throws {
        let folder = try TrialFolder()
        let key = try folder.write(text("1/carol.secret"), "carol.secret")
        for (nonce, status) in [(3, CommandStatus.done), (4, .failed)] {
            try folder.write(text("1/nonces.json").replacing(#""nonce":3"#, with: #""nonce":\#(nonce)"#), "nonces.json")
            let run = await RecordedSession.run([
                "manifest", "approve", file("1/manifest.json"), "--key", key, "--alias", "carol",
                "--request", file("1/request.json"), "--yes", "--state", folder.path,
            ])
            #expect(run.status == status, "\(run.errors)")
        }
    }
}
