// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import Session

@Suite("refusals of renclave forward")
struct ForwardRefusalTests {
    let quorum: TrialQuorum
    let source: StubEnclave

    init() throws {
        quorum = try TrialQuorum(recovery: true)
        source = try StubEnclave.holding(quorum)
    }

    private func run(_ from: String, _ to: [String], _ more: [String] = []) async -> RecordedSession {
        await RecordedSession.run(["forward", "--from", from] + to.flatMap { ["--to", $0] } + more)
    }

    @Test("a target in the wrong state, or with another key, does not stop the other targets")
    func otherTargets() async throws {
        let other = try StubEnclave.holding(TrialQuorum(recovery: true))
        let shares = try StubEnclave.fresh(quorum, in: "WaitingForQuorumShards")
        let good = try StubEnclave.fresh(quorum)
        try await source.with([other, shares, good]) { from, to, stubs in
            let run = await run(from, to)
            #expect(run.status == .failed)
            #expect(run.errors.contains("Error: \(to[0]): The enclave holds a different quorum key: \""))
            #expect(
                run.errors.contains(
                    """
                    Error: \(to[1]): The enclave is in state "WaitingForQuorumShards" and cannot receive a forwarded \
                    key.
                      hint: Restart the enclave: it must be in state WaitingForBootInstruction or \
                    WaitingForForwardedKey.

                    """))
            #expect(good.phase == "ApplicationReady")
            #expect(stubs[1].requests.count == 1)
            #expect(stubs[2].requests.count == 1)
        }
    }

    @Test("a wrong answer from a target is an error")
    func badAnswers() async throws {
        let key = JSONValue.list(of: try TrialQuorum.pair("mallory").publicKey.bytes)
        let hash = JSONValue.list(of: quorum.genesis.manifest.hash)
        let zeros = JSONValue.list(of: [UInt8](repeating: 0, count: 32))
        func shared(_ hash: JSONValue) -> [UInt8] {
            let fields = JSONValue.fields(["success": .bool(true), "manifest_hash": hash, "ephemeral_key": key])
            return StubGateway.json(200, TrialModule.wrapped("ShareManifestResponse", fields))
        }
        let foreign = try TrialModule().setup(of: TrialQuorum())
        let info =
            #"{"state":"ApplicationReady","quorum_key_fingerprint":"\#(quorum.fingerprint)","#
            + #""key_check":"0000000000000000"}"#
        let cases: [(String, [UInt8], String)] = [
            ("/enclave/share-manifest", shared(zeros), "The enclave accepted a different manifest: 0000"),
            (
                "/enclave/share-manifest", shared(hash),
                "The gateway's ephemeral key doesn't match the key in the enclave's attestation"
            ),
            ("/enclave/share-manifest", StubGateway.json(200, "{}"), "sent an unexpected response"),
            (
                "/enclave/generate-attestation", StubGateway.json(200, TrialModule.answer(foreign)),
                """
                The attestation document doesn't contain the expected nonce, so it may be an old one. Request a \
                new document, and try again.
                """
            ),
            (
                "/enclave/generate-attestation", StubGateway.json(200, TrialModule.answer([1, 2, 3])),
                "The attestation document cannot be read: "
            ),
            (
                "/enclave/inject-key", StubGateway.json(422, #"{"error":"No key.","reason":"bad_ciphertext"}"#),
                "No key.\n  reason: bad_ciphertext\n"
            ),
            (
                "/enclave/inject-key", StubGateway.json(200, TrialModule.wrapped("InjectKeyResponse", .fields([:]))),
                """
                The enclave is in state "WaitingForForwardedKey" and doesn't have the quorum key. Restart it, and \
                run the command again.
                """
            ),
            (
                "/enclave/info", StubGateway.json(200, info),
                "The enclave has a different key check, \"0000000000000000\""
            ),
        ]
        for (path, answer, sentence) in cases {
            let target = try StubEnclave.fresh(quorum)
            target.fail(path, with: answer, afterwards: path == "/enclave/share-manifest")
            try await source.with([target]) { from, to, _ in
                let run = await run(from, to)
                #expect(run.status == .failed)
                #expect(run.errors.contains(sentence), "\(path)")
                #expect(run.errors.contains("Error: \(to[0]): "))
            }
        }
    }

    @Test("an exported key that the quorum key did not sign is not sent to the target")
    func unsigned() async throws {
        let exported = JSONValue.fields([
            "encrypted_quorum_key": .list(of: [1, 2, 3]),
            "signature": .list(of: try TrialQuorum.pair("mallory").sign([1, 2, 3])),
        ])
        source.fail(
            "/enclave/export-key", with: StubGateway.json(200, TrialModule.wrapped("ExportKeyResponse", exported)))
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, stubs in
            let run = await run(from, to)
            #expect(run.status == .failed)
            #expect(run.errors.contains("The key that the source exported is not signed by the quorum key."))
            #expect(!stubs[1].requests.contains { $0.path == "/enclave/inject-key" })
        }
    }

    // MARK: The source

    @Test("a source without the expected key is refused before any target is asked")
    func badSource() async throws {
        let zeros = String(repeating: "0", count: 64)
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, stubs in
            let option = await run(from, to, ["--expect-key", zeros])
            #expect(option.status == .failed)
            #expect(
                option.errors == """
                    Error: \(from) holds a different quorum key than expected: "\(quorum.fingerprint)".
                      hint: The expected key is \(zeros).

                    """)
            let variable = await RecordedSession.run(
                ["forward", "--from", from, "--to", to[0]], environment: ["EXPECTED_QUORUM_KEY": zeros])
            #expect(variable.errors == option.errors)
            let reversed = await run(to[0], [from])
            #expect(reversed.status == .failed)
            #expect(
                reversed.errors == """
                    Error: \(to[0]) has no quorum key to forward: its enclave is in state "WaitingForBootInstruction".
                      hint: The source must be in state ApplicationReady.

                    """)
            #expect(stubs[1].requests.map(\.path) == ["/enclave/info"])
        }
    }

    @Test("a source with a different key than its manifest names is refused")
    func contradiction() async throws {
        let other = try TrialQuorum()
        let manifest = JSONValue.fields(["manifest_envelope": other.envelope.json])
        source.fail("/enclave/manifest", with: StubGateway.json(200, manifest.line))
        try await source.with([StubEnclave.fresh(quorum)]) { from, to, _ in
            let run = await run(from, to)
            #expect(run.status == .failed)
            #expect(
                run.errors == """
                    Error: \(from) holds a quorum key that doesn't match its manifest. Don't forward from this source. \
                    Check it with renclave status.\n
                    """)
        }
    }
}
