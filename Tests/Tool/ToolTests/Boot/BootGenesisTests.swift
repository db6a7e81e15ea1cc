// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Synchronization
import Testing
import TextFormats

@testable import CommandKit
@testable import GatewayAccess
@testable import Session

@Suite("renclave boot genesis")
struct BootGenesisTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    let request: String

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        request = try folder.write(quorum.request.line, "request.json")
    }

    private var answers: [String: [UInt8]?] {
        [
            "/enclave/genesis-boot": StubGateway.json(200, quorum.answer.line),
            "/enclave/inject-shares": StubGateway.json(200, quorum.provisioned(["alice", "bob"]).line),
            "/enclave/info": StubGateway.json(200, quorum.information().line),
        ]
    }

    private func arguments(_ url: String, _ more: [String] = []) -> [String] {
        ["boot", "genesis", "--request", request, "--url", url] + more
    }

    @Test("the request is sent unchanged, and the answer is compared and saved")
    func genesis() async throws {
        try await StubGateway.with(answers) { gateway, url in
            let output = folder.path(of: "genesis.json")
            let run = await RecordedSession.run(arguments(url, ["--output", output]))
            #expect(run.status == .done)
            #expect(
                run.output == """
                    Genesis: quorum key \(quorum.fingerprint)
                    Compared: the genesis matches the request and is consistent
                    Saved: \(output)

                    """)
            #expect(
                run.errors == """
                    Not compared: the pivot's hash, which is not in the request; PCR0 to PCR3 and the root.
                    Warning: No verified attestation document shows that an enclave created this genesis. The gateway \
                    could have generated the key itself, or could be hiding a recovery key. Add --root or --policy to \
                    verify the document.

                    """)
            let saved = try folder.text("genesis.json")
            #expect(saved == quorum.answer.line)
            #expect(
                gateway.requests == [.init(line: "POST /enclave/genesis-boot HTTP/1.1", body: quorum.request.line)])
        }
    }

    @Test("without --force an existing file is kept, and nothing is sent to the gateway")
    func noOverwriting() async throws {
        let output = try folder.write("precious", "genesis.json")
        try await StubGateway.with(answers) { gateway, url in
            let run = await RecordedSession.run(arguments(url, ["--output", output]))
            #expect(run.status == .failed)
            let kept = try folder.text("genesis.json")
            #expect(kept == "precious")
            #expect(gateway.requests.isEmpty)
            let forced = await RecordedSession.run(arguments(url, ["--output", output, "--force"]))
            #expect(forced.status == .done)
            let replaced = try folder.text("genesis.json")
            #expect(replaced == quorum.answer.line)
        }
    }

    @Test("nothing is sent if the output is not writable, and an answer that cannot be saved is printed")
    func unwritable() async throws {
        try await StubGateway.with(answers) { gateway, url in
            let run = await RecordedSession.run(arguments(url, ["--output", folder.path(of: "none/genesis.json")]))
            #expect(run.status == .failed)
            #expect(run.errors.contains("cannot be written"))
            #expect(gateway.requests.isEmpty)
        }
        let answer = GatewayAnswer(status: 200, requestIdentifier: nil, body: Array(#"{"a":1}"#.utf8))
        let printed = Mutex("")
        let screen = CommandOutput(
            isTerminal: false,
            standardOutput: { text throws(OutputError) in printed.withLock { $0 += text } },
            standardError: { text throws(OutputError) in printed.withLock { $0 += text } })
        #expect(throws: CommandFailure.failed("Full.")) {
            try BootAnswerFile.keeping(answer, on: screen) { throw CommandFailure.failed("Full.") }
        }
        #expect(
            printed.withLock { $0 } == """
                The enclave's response wasn't saved to a file. Keep the copy printed on standard output.
                {"a":1}

                """)
    }

    @Test("a trial with a new key for a known namespace needs --new-quorum-key, and changes no record")
    func knownNamespace() async throws {
        let keys = try TrialQuorum.writeKeys(to: folder)
        let zeros = String(repeating: "0", count: 64)
        let record =
            #"{"namespaces":[{"name":"trial","quorum_key_fingerprint":"\#(zeros)","#
            + #""nonce":1,"manifest_hash":"\#(zeros)"}]}"#
        try folder.write(record, "state/nonces.json")
        try await StubGateway.with(answers) { gateway, url in
            let line = arguments(
                url,
                [
                    "--keys", keys, "--output", folder.path(of: "trial"), "--insecure-development", "--state",
                    folder.path(of: "state"),
                ])
            let run = await RecordedSession.run(line)
            #expect(run.status == .failed)
            #expect(run.errors.contains("you accepted a different quorum key, 0000"))
            #expect(gateway.requests.isEmpty)
            let allowed = await RecordedSession.run(line + ["--new-quorum-key"])
            #expect(allowed.status == .done)
            let kept = try folder.text("state/nonces.json")
            #expect(kept == record)
        }
    }

    @Test("a genesis that does not match the request is refused, but still saved or printed")
    func otherGenesis() async throws {
        let other = try TrialQuorum(nonce: 8, recovery: true)
        let born = ["/enclave/genesis-boot": StubGateway.json(200, other.answer.line)]
        try await StubGateway.with(born) { _, url in
            let run = await RecordedSession.run(arguments(url, ["--output", folder.path(of: "genesis.json")]))
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            let path = folder.path(of: "genesis.json")
            #expect(run.errors.hasPrefix("The enclave's response is saved in \(path), but it wasn't accepted."))
            #expect(run.errors.contains("Error: The genesis does not match the request.\n"))
            #expect(run.errors.contains("differs: the nonce is 8, not 7"))
            #expect(run.errors.contains("differs: the seed is also sealed to a disaster recovery key"))
            let saved = try folder.text("genesis.json")
            #expect(saved == other.answer.line)
            let printed = await RecordedSession.run(arguments(url))
            #expect(printed.output == other.answer.line + "\n")
            #expect(printed.errors.hasPrefix("The enclave's response wasn't saved to a file."))
        }
    }

    @Test("an error from the gateway is shown")
    func refusal() async throws {
        let body = #"{"error":"Not now.","code":409,"reason":"wrong_state","request_id":"1","state":"GenesisBooted"}"#
        try await StubGateway.with(["/enclave/genesis-boot": StubGateway.json(409, body)]) { _, url in
            let run = await RecordedSession.run(arguments(url))
            #expect(run.status == .failed)
            #expect(run.errors.hasPrefix("Error: Not now.\n  reason: wrong_state\n"))
        }
    }

    @Test("with --keys the whole ceremony runs, and its results are shown and saved")
    func trial() async throws {
        let keys = try TrialQuorum.writeKeys(["alice", "bob"], to: folder)
        try await StubGateway.with(answers) { gateway, url in
            let output = folder.path(of: "kept/trial")
            let run = await RecordedSession.run(
                arguments(url, ["--keys", keys, "--output", output, "--insecure-development"]))
            #expect(run.status == .done)
            #expect(
                run.output == """
                    Genesis: quorum key \(quorum.fingerprint)
                    Compared: the genesis matches the request and is consistent
                    Saved: \(output)
                    Decrypted, verified and re-encrypted for the enclave: the key shares of "alice", "bob"
                    Key share sent to the enclave: "alice"  accepted
                    Key share sent to the enclave: "bob"  accepted
                    ApplicationReady: quorum key \(quorum.fingerprint), key check 0102030405060708

                    """)
            #expect(
                gateway.requests.map(\.line) == [
                    "POST /enclave/genesis-boot HTTP/1.1", "POST /enclave/inject-shares HTTP/1.1",
                    "GET /enclave/info HTTP/1.1",
                ])
            let sent = try JSONValue(parsing: Array(gateway.requests[1].body.utf8))
            let shares = try sent.required("shares").elements()
            #expect(shares.count == 2)
            let areGenuine = [
                try quorum.isGenuine(shares[0], of: "alice"), try quorum.isGenuine(shares[1], of: "bob"),
            ]
            #expect(areGenuine == [true, true])
            #expect(sent.member("namespace_name") == .string("trial"))
            #expect(sent.member("namespace_nonce") == .number(7))
        }
        #expect(try folder.text("kept/trial/genesis.json") == quorum.answer.line)
        #expect(try folder.bytes("kept/trial/manifest.json") == quorum.envelope.encoded())
        #expect(try folder.text("kept/trial/commitments.json") == quorum.commitments.line)
        #expect(
            try folder.text("kept/trial/key.json")
                == #"{"quorum_key_fingerprint":"\#(quorum.fingerprint)","key_check":"0102030405060708"}"#)
    }

    @Test("--json prints one object at the end")
    func json() async throws {
        let keys = try TrialQuorum.writeKeys(to: folder)
        try await StubGateway.with(answers) { _, url in
            let output = folder.path(of: "trial")
            let run = await RecordedSession.run(
                arguments(url, ["--keys", keys, "--output", output, "--insecure-development", "--json"]))
            #expect(run.status == .done)
            #expect(run.outputLines.count == 2)
            let answer = try JSONValue(parsing: Array(run.output.utf8))
            #expect(
                try answer.members().map(\.name) == [
                    "quorum_key_fingerprint", "manifest_hash", "ephemeral_key_fingerprint", "threshold", "output",
                    "shares", "state", "key_check",
                ])
            #expect(answer.member("manifest_hash") == .string(Hex.encode(quorum.genesis.manifest.hash)))
            #expect(answer.member("key_check") == .string("0102030405060708"))
        }
    }

    @Test("errors that can be found before the genesis are reported before anything is sent")
    func before() async throws {
        let all = try TrialQuorum.writeKeys(to: folder)
        try folder.write(TrialQuorum.secret("alice"), "few/alice.secret")
        try folder.write(TrialQuorum.secret("mallory"), "wrong/alice.secret")
        let output = ["--output", folder.path(of: "trial")]
        let consent = ["--insecure-development"]
        let cases: [([String], CommandStatus, String)] = [
            (["--keys", all], .misuse, "--keys requires --output with a directory"),
            (["--keys", all] + output, .failed, "key hasn't been verified by an attestation document"),
            (
                ["--keys", folder.path(of: "few")] + output + consent, .failed,
                "contains only 1 of the 2 required member keys"
            ),
            (["--keys", folder.path(of: "wrong")] + output + consent, .failed, #"The key for "alice" in "#),
            (["--passphrase-file", "p"], .misuse, "--passphrase-file requires --keys."),
            (["--request", folder.path(of: "keys/bob.secret")], .failed, "This is not a valid genesis request"),
        ]
        try await StubGateway.with(answers) { gateway, url in
            for (more, status, sentence) in cases {
                let run = await RecordedSession.run(arguments(url, more))
                #expect(run.status == status)
                #expect(run.errors.contains(sentence))
            }
            #expect(gateway.requests.isEmpty)
        }
    }

    @Test("the command fails if the enclave does not end up with the expected key")
    func noKey() async throws {
        let keys = try TrialQuorum.writeKeys(to: folder)
        let other = try TrialQuorum()
        let cases: [(String, [UInt8], String)] = [
            (
                "/enclave/inject-shares", StubGateway.json(200, ShareInjectTests.partial),
                #"The enclave accepted 1 of 2 shares and is in state "WaitingForQuorumShards""#
            ),
            (
                "/enclave/inject-shares", StubGateway.json(200, other.provisioned(["alice", "bob"]).line),
                "has a different quorum key than the manifest"
            ),
            ("/enclave/inject-shares", StubGateway.json(422, ShareInjectTests.refusal), "The share is not the one."),
            ("/enclave/info", StubGateway.json(200, other.information().line), "reports a different quorum key"),
            (
                "/enclave/info", StubGateway.json(200, #"{"state":"WaitingForQuorumShards"}"#),
                """
                The enclave is in state "WaitingForQuorumShards" and holds no quorum key. To see the next step, \
                run: renclave status
                """
            ),
        ]
        for (index, (path, answer, sentence)) in cases.enumerated() {
            var answers = answers
            answers[path] = answer
            try await StubGateway.with(answers) { _, url in
                let output = folder.path(of: "trial\(index)")
                let run = await RecordedSession.run(
                    arguments(url, ["--keys", keys, "--output", output, "--insecure-development"]))
                #expect(run.status == .failed)
                #expect(run.errors.contains(sentence))
                #expect(!MemberFiles.exists("\(output)/key.json"))
            }
        }
    }
}
