// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Session

@Suite("renclave boot with attestation")
struct BootAttestedTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    let module: TrialModule
    let request: String

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        module = try TrialModule()
        request = try folder.write(quorum.request.line, "request.json")
        try folder.write(TrialModule.policy, "policy.json")
        try folder.write(TrialModule.roots, "roots.json")
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private var policy: [String] { ["--policy", path("policy.json")] }

    /// Answers like a gateway with a correct enclave, except for the given answers.
    private func gateway(
        _ members: [String], but faults: [String: [UInt8]] = [:]
    ) throws -> @Sendable (StubGateway.Request) -> [UInt8]? {
        let (quorum, module) = (quorum, module)
        let genesis = try quorum.answer(attestedBy: module.genesis(of: quorum)).line
        return { request in
            if let fault = faults[request.path] { return fault }
            switch request.path {
            case "/enclave/genesis-boot": return StubGateway.json(200, genesis)
            case "/enclave/boot-standard": return StubGateway.json(200, quorum.bootAnswer.line)
            case "/enclave/inject-shares": return StubGateway.json(200, quorum.provisioned(members).line)
            case "/enclave/info": return StubGateway.json(200, quorum.information().line)
            case "/enclave/generate-attestation":
                guard let nonce = TrialModule.nonce(in: request),
                    let document = try? module.setup(of: quorum, nonce: nonce)
                else { return StubGateway.notFound }
                return StubGateway.json(200, TrialModule.answer(document))
            default: return StubGateway.notFound
            }
        }
    }

    private func genesis(_ url: String, _ more: [String]) async -> RecordedSession {
        await RecordedSession.run(
            ["boot", "genesis", "--request", request, "--output", path("genesis.json"), "--url", url] + more)
    }

    private static let noNonce =
        "Not compared: the nonce. The request doesn't have one, so this could be an old genesis from an "
        + "enclave that no longer exists.\n"

    private static let attested =
        "Attested: an enclave created this exact genesis on 2027-01-15 08:00:00 UTC, verified against "
        + "\(KnownRoot.development.meaning).\n"

    @Test("the document of a genesis is verified, and a remark lists only what it does not cover")
    func document() async throws {
        try await StubGateway.with(answering: gateway([])) { _, url in
            let run = await genesis(url, policy)
            #expect(run.status == .done)
            #expect(
                run.errors
                    == "Not compared: the pivot's hash, which is not in the request; PCR3.\n" + Self.noNonce
                    + Self.attested)
        }
    }

    @Test("a nonce in the request is compared, so there is no remark about it")
    func nonce() async throws {
        let members = try quorum.request.members() + [JSONMember(name: "nonce", value: .list(of: [7]))]
        try folder.write(JSONValue.object(members).line, "asked.json")
        let answer = try quorum.answer(attestedBy: module.genesis(of: quorum, nonce: [7])).line
        let faults = ["/enclave/genesis-boot": StubGateway.json(200, answer)]
        try await StubGateway.with(answering: gateway([], but: faults)) { _, url in
            let run = await genesis(url, policy + ["--request", path("asked.json")])
            #expect(run.status == .done)
            #expect(
                run.errors
                    == "Not compared: the pivot's hash, which is not in the request; PCR3.\n" + Self.attested)
        }
    }

    @Test("without measurements, a warning says that the enclave's program was not checked")
    func noMeasurements() async throws {
        try await StubGateway.with(answering: gateway([])) { _, url in
            let run = await genesis(url, ["--policy", path("roots.json")])
            #expect(run.status == .done)
            #expect(
                run.errors.hasPrefix(
                    "Not compared: the pivot's hash, which is not in the request; PCR0 to PCR3.\n" + Self.noNonce
                        + Self.attested
                        + "Warning: The program running in that enclave wasn't verified, "))
        }
    }

    @Test("a genesis without a document, or with the wrong nonce, is saved but refused")
    func unattested() async throws {
        let asked = JSONValue.object(
            try quorum.request.members() + [JSONMember(name: "nonce", value: .list(of: [7]))])
        try folder.write(asked.line, "asked.json")
        let bare = ["/enclave/genesis-boot": StubGateway.json(200, quorum.answer.line)]
        let cases: [([String: [UInt8]], [String], String)] = [
            (bare, [], "Error: The genesis has no attestation document to verify.\n"),
            (
                [:], ["--request", path("asked.json")],
                """
                Error: The attestation document was rejected: it does not have the expected nonce.\n  hint: The \
                document may be old, or belong to another request. Request a new one.\n
                """
            ),
        ]
        for (faults, more, error) in cases {
            try await StubGateway.with(answering: gateway([], but: faults)) { _, url in
                let run = await genesis(url, policy + more)
                #expect(run.status == .failed)
                #expect(run.output.isEmpty)
                #expect(run.errors.hasPrefix("The enclave's response is saved in \(path("genesis.json"))"))
                #expect(run.errors.contains(error))
                let saved = try folder.text("genesis.json")
                #expect(saved.hasPrefix(#"{"quorum_public_key":"#))
                try folder.remove("genesis.json")
            }
        }
    }

    @Test("a trial with a policy needs no --insecure-development, and verifies the key before it sends shares")
    func trial() async throws {
        let keys = try TrialQuorum.writeKeys(["alice", "bob"], to: folder)
        try await StubGateway.with(answering: gateway(["alice", "bob"])) { stub, url in
            let run = await RecordedSession.run(
                [
                    "boot", "genesis", "--request", request, "--keys", keys, "--output", path("trial"), "--url", url,
                ] + policy)
            #expect(run.status == .done)
            #expect(
                run.output.contains(
                    """
                    Saved: \(path("trial"))
                    Attested: the ephemeral key, according to \(KnownRoot.development.meaning)
                    Decrypted, verified and re-encrypted for the enclave: the key shares of "alice", "bob"
                    """))
            #expect(
                stub.requests.map(\.path) == [
                    "/enclave/genesis-boot", "/enclave/generate-attestation", "/enclave/inject-shares",
                    "/enclave/info",
                ])
        }
    }

    @Test("no share is sent if the gateway's key is not the attested one")
    func otherKey() async throws {
        let keys = try TrialQuorum.writeKeys(to: folder)
        try folder.write(quorum.answer.line, "kept/genesis.json")
        try folder.write(quorum.envelope.encoded(), "kept/manifest.json")
        try folder.write(quorum.commitments.line, "kept/commitments.json")
        let key = JSONValue.list(of: try TrialQuorum.pair("mallory").publicKey.bytes)
        let lying = quorum.bootAnswer.replacing(["ephemeral_key"], with: key)
        let faults = ["/enclave/boot-standard": StubGateway.json(200, lying.line)]
        let line = ["boot", "standard", "--directory", path("kept"), "--keys", keys] + policy
        try await StubGateway.with(answering: gateway(["alice", "bob"], but: faults)) { stub, url in
            let run = await RecordedSession.run(line + ["--url", url])
            #expect(run.status == .failed)
            #expect(
                run.errors.hasPrefix(
                    "Error: The gateway's ephemeral key doesn't match the key in the enclave's attestation, "))
            #expect(!stub.requests.contains { $0.path == "/enclave/inject-shares" })
        }
        try await StubGateway.with(answering: gateway(["alice", "bob"])) { _, url in
            let run = await RecordedSession.run(line + ["--url", url])
            #expect(run.status == .done)
            #expect(run.output.contains("Attested: the ephemeral key, according to "))
        }
    }

    @Test("a boot without members' keys is verified too if there is a policy")
    func bootAlone() async throws {
        let manifest = try folder.write(quorum.manifest.encoded(), "manifest.json")
        try await StubGateway.with(answering: gateway([])) { _, url in
            let run = await RecordedSession.run(
                ["boot", "standard", "--manifest", manifest, "--url", url, "--json"] + policy)
            #expect(run.status == .done)
            let json = try JSONValue(parsing: Array(run.output.utf8))
            #expect(json.member("attested_by") == .string(KnownRoot.development.rawValue))
        }
    }

    @Test("--insecure-development and --policy cannot be combined")
    func misuse() async {
        let run = await genesis("http://127.0.0.1:1", policy + ["--insecure-development"])
        #expect(run.status == .misuse)
        #expect(run.errors.hasPrefix("Error: --insecure-development skips verification"))
    }
}
