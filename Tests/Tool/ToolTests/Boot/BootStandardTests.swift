// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import Session

@Suite("renclave boot standard")
struct BootStandardTests {
    let folder: TrialFolder
    let quorum: TrialQuorum

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        try folder.write(quorum.answer.line, "kept/genesis.json")
        try folder.write(quorum.envelope.encoded(), "kept/manifest.json")
        try folder.write(quorum.commitments.line, "kept/commitments.json")
        try folder.write(
            #"{"quorum_key_fingerprint":"\#(quorum.fingerprint)","key_check":"0102030405060708"}"#, "kept/key.json")
    }

    private var kept: [String] { ["--directory", folder.path(of: "kept")] }

    private func answers(keyCheck: String = "0102030405060708") -> [String: [UInt8]?] {
        [
            "/enclave/boot-standard": StubGateway.json(200, quorum.bootAnswer.line),
            "/enclave/inject-shares": StubGateway.json(200, quorum.provisioned(["alice", "carol"]).line),
            "/enclave/info": StubGateway.json(200, quorum.information(keyCheck: keyCheck).line),
        ]
    }

    private func arguments(_ url: String, _ more: [String]) -> [String] {
        ["boot", "standard", "--url", url] + more
    }

    private var body: String {
        JSONValue.fields(["manifest_envelope": quorum.envelope.json, "share_commitments": quorum.commitments]).line
    }

    private var booted: String {
        "Booted: WaitingForQuorumShards, 0 approvals counted, 2 shares needed, "
            + "ephemeral key \(Hex.encode(quorum.ephemeral.publicKey.fingerprint))\n"
    }

    @Test("the manifest and the commitments from any source are sent, and the answer is saved")
    func sources() async throws {
        let manifest = folder.path(of: "kept/manifest.json")
        try folder.write("\u{FEFF}" + quorum.commitments.line, "marked.json")
        let sources = [
            ["--manifest", manifest, "--commitments", folder.path(of: "marked.json")],
            ["--manifest", manifest, "--answer", folder.path(of: "kept/genesis.json")],
            ["--manifest", folder.path(of: "kept/genesis.json")], kept,
        ]
        try await StubGateway.with(answers()) { gateway, url in
            for (index, source) in sources.enumerated() {
                let output = folder.path(of: "boot\(index).json")
                let run = await RecordedSession.run(arguments(url, source + ["--output", output]))
                #expect(run.status == .done)
                #expect(run.output == booted + "Saved: \(output)\n")
                let saved = try folder.text("boot\(index).json")
                #expect(saved == quorum.bootAnswer.line)
            }
            let request = StubGateway.Request(line: "POST /enclave/boot-standard HTTP/1.1", body: body)
            #expect(gateway.requests == [request, request, request, request])
        }
    }

    @Test("a manifest alone is sent in an envelope without approvals, and without commitments")
    func manifestAlone() async throws {
        let manifest = try folder.write(quorum.manifest.encoded(), "manifest.json")
        try await StubGateway.with(answers()) { gateway, url in
            let run = await RecordedSession.run(arguments(url, ["--manifest", manifest, "--json"]))
            #expect(run.status == .done)
            let answer = try JSONValue(parsing: Array(run.output.utf8))
            #expect(
                try answer.members().map(\.name) == [
                    "state_after_boot", "manifest_hash", "ephemeral_key_fingerprint", "threshold",
                    "approvals_counted",
                ])
            #expect(
                gateway.requests.map(\.body)
                    == [JSONValue.fields(["manifest_envelope": quorum.envelope.json]).line])
        }
    }

    @Test("the saved directory and the members' keys restore the same key in another enclave")
    func recovery() async throws {
        let keys = try TrialQuorum.writeKeys(["alice"], to: folder)
        try folder.write(TrialQuorum.secret("carol"), "keys/carol@example.org.secret")
        try folder.write("not a key", "keys/a.secret")
        try await StubGateway.with(answers()) { gateway, url in
            let run = await RecordedSession.run(
                arguments(url, kept + ["--keys", keys, "--insecure-development"]))
            #expect(run.status == .done)
            #expect(
                run.output == booted + """
                    Decrypted, verified and re-encrypted for the enclave: the key shares of "alice", "carol"
                    Key share sent to the enclave: "alice"  accepted
                    Key share sent to the enclave: "carol"  accepted
                    ApplicationReady: quorum key \(quorum.fingerprint), key check 0102030405060708
                    Compared: the key check matches the saved one

                    """)
            let sent = try JSONValue(parsing: Array(gateway.requests[1].body.utf8))
            let shares = try sent.required("shares").elements()
            let areGenuine = [
                try quorum.isGenuine(shares[0], of: "alice"), try quorum.isGenuine(shares[1], of: "carol"),
            ]
            #expect(areGenuine == [true, true])
        }
    }

    @Test("a different key check is an error, and a missing saved one is reported")
    func keyCheck() async throws {
        let keys = try TrialQuorum.writeKeys(to: folder)
        let more = kept + ["--keys", keys, "--insecure-development"]
        try await StubGateway.with(answers(keyCheck: "ff02030405060708")) { _, url in
            let run = await RecordedSession.run(arguments(url, more))
            #expect(run.status == .failed)
            #expect(
                run.errors == """
                    Error: The key check differs from the saved one: this is a different key. Do not use this \
                    enclave.\n
                    """)
            try folder.remove("kept/key.json")
            let unknown = await RecordedSession.run(arguments(url, more))
            #expect(unknown.status == .done)
            #expect(unknown.output.hasSuffix("Not compared: no key check was saved after the genesis\n"))
        }
    }

    @Test("an answer with a different manifest, or with none, is refused")
    func otherManifest() async throws {
        var answers = answers()
        answers["/enclave/boot-standard"] = StubGateway.json(200, try TrialQuorum(nonce: 8).bootAnswer.line)
        try await StubGateway.with(answers) { _, url in
            let run = await RecordedSession.run(arguments(url, kept))
            #expect(run.status == .failed)
            #expect(run.output.hasPrefix(#"{"state":"WaitingForQuorumShards","#))
            #expect(run.errors.hasPrefix("The enclave's response wasn't saved to a file."))
            #expect(run.errors.contains("Error: The enclave accepted a different manifest: "))
        }
        answers["/enclave/boot-standard"] = StubGateway.json(200, "{}")
        try await StubGateway.with(answers) { _, url in
            let run = await RecordedSession.run(arguments(url, kept))
            #expect(run.status == .failed)
            #expect(run.errors.contains("sent an unexpected response"))
        }
    }

    @Test("errors that can be found before the boot are reported before anything is sent")
    func before() async throws {
        let other = try TrialQuorum()
        let keys = try TrialQuorum.writeKeys(to: folder)
        let manifest = ["--manifest", folder.path(of: "kept/manifest.json")]
        let foreign = try folder.write(other.commitments.line, "foreign.json")
        try folder.write(other.envelope.encoded(), "mixed/manifest.json")
        try folder.write(quorum.answer.line, "mixed/genesis.json")
        try folder.write(quorum.commitments.line, "mixed/commitments.json")
        let cases: [([String], CommandStatus, String)] = [
            ([], .misuse, "Specify either --manifest or --directory."),
            (manifest + kept, .misuse, "Specify either --manifest or --directory."),
            (manifest + ["--commitments", "c", "--answer", "a"], .misuse, "Use only one of --commitments, --answer"),
            (manifest + ["--keys", keys], .misuse, "--keys requires --directory"),
            (kept + ["--keys", keys], .failed, "key hasn't been verified by an attestation document"),
            (
                manifest + ["--commitments", foreign], .failed,
                "The share commitments do not belong to this manifest's quorum key"
            ),
            (manifest + ["--commitments", keys + "/bob.secret"], .failed, "they are not valid JSON."),
            (manifest + ["--answer", foreign], .failed, "The --answer file doesn't contain share_commitments."),
            (["--directory", folder.path(of: "mixed")], .failed, #"/mixed" have different quorum keys."#),
            (["--directory", folder.path(of: "nowhere")], .failed, "cannot be read: No such file or directory."),
            (kept + ["--output", folder.path, "--force"], .failed, "is a directory. Nothing was written."),
        ]
        try await StubGateway.with(answers()) { gateway, url in
            for (more, status, sentence) in cases {
                let run = await RecordedSession.run(arguments(url, more))
                #expect(run.status == status, "\(more)")
                #expect(run.errors.contains(sentence), "\(more)")
            }
            #expect(gateway.requests.isEmpty)
        }
    }
}
