// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Session

@Suite("renclave share seal to an attested enclave")
struct ShareSealAttestedTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    let module: TrialModule

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        module = try TrialModule()
        try folder.write(quorum.manifest.encoded(), "manifest.json")
        try folder.write(quorum.answer.line, "genesis.json")
        try folder.write(quorum.bootAnswer.line, "boot.json")
        try folder.write(TrialQuorum.secret("bob"), "bob.secret")
        try folder.write(TrialModule.policy, "policy.json")
        try folder.write(module.setup(of: quorum, nonce: [1, 2, 3]), "setup.cbor")
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private func seal(
        _ more: [String], policy: Bool = true, clock: Moment = TrialModule.moment
    ) async
        -> RecordedSession
    {
        let line = [
            "share", "seal", "--key", path("bob.secret"), "--alias", "bob", "--manifest", path("manifest.json"),
            "--state", path("state"),
        ]
        return await RecordedSession.run(
            line + (policy ? ["--policy", path("policy.json")] : []) + more, clock: clock)
    }

    private var genesis: [String] { ["--genesis", path("genesis.json")] }

    private func isGenuine(_ run: RecordedSession) throws -> Bool {
        try quorum.isGenuine(JSONValue(parsing: Array(run.output.utf8)), of: "bob")
    }

    /// Answers like a gateway whose enclave waits for shares.
    private func gateway(genesis answer: JSONValue? = nil) -> @Sendable (StubGateway.Request) -> [UInt8]? {
        let (quorum, module) = (quorum, module)
        let genesis = (answer ?? quorum.answer).line
        return { request in
            switch request.line {
            case "GET /enclave/genesis HTTP/1.1": return StubGateway.json(200, genesis)
            case "POST /enclave/generate-attestation HTTP/1.1":
                guard let nonce = TrialModule.nonce(in: request), nonce.count == 32,
                    let document = try? module.setup(of: quorum, nonce: nonce)
                else { return StubGateway.notFound }
                return StubGateway.json(200, TrialModule.answer(document))
            default: return StubGateway.notFound
            }
        }
    }

    @Test("the share is sealed to the key in a new attestation document from the gateway")
    func gateway() async throws {
        try await StubGateway.with(answering: gateway()) { stub, url in
            let run = await seal(genesis + ["--url", url, "--restore-rules"])
            #expect(run.status == .done)
            let genuine = try isGenuine(run)
            #expect(genuine)
            let fingerprint = Hex.encode(quorum.ephemeral.publicKey.fingerprint)
            #expect(
                run.errors.hasSuffix(
                    "Sealed for \(fingerprint), attested by \(KnownRoot.development.meaning)\n"))
            #expect(stub.requests.first?.path == "/enclave/generate-attestation")
        }
    }

    @Test("no share is sealed if the gateway fails to give its audit log")
    func unreadLog() async throws {
        try await StubGateway.with(answering: gateway()) { _, url in
            let run = await seal(genesis + ["--url", url])
            #expect(run.status == .failed)
            #expect(run.errors.contains("Couldn't read the audit log"))
        }
    }

    @Test("without a file for the share, the gateway is asked for the genesis too")
    func share() async throws {
        try await StubGateway.with(answering: gateway()) { stub, url in
            let run = await seal(["--url", url, "--restore-rules"])
            #expect(run.status == .done)
            let genuine = try isGenuine(run)
            #expect(genuine)
            #expect(stub.requests.map(\.path).starts(with: ["/enclave/genesis", "/enclave/generate-attestation"]))
        }
    }

    @Test("the document may be in a file; without --nonce, a remark says that it may be old")
    func document() async throws {
        try folder.write(TrialModule.answer(module.setup(of: quorum, nonce: [1, 2, 3])), "setup.json")
        for file in ["setup.cbor", "setup.json"] {
            let run = await seal(genesis + ["--document", path(file), "--nonce", "010203"])
            #expect(run.status == .done)
            #expect(try isGenuine(run))
            #expect(!run.errors.contains("Not compared"))
            let bare = await seal(genesis + ["--document", path(file)])
            #expect(bare.status == .done)
            #expect(bare.errors.hasPrefix("Not compared: the nonce. The document could be from an enclave that "))
        }
        let other = await seal(genesis + ["--document", path("setup.cbor"), "--nonce", "010204"])
        #expect(other.status == .failed)
        #expect(other.output.isEmpty)
        #expect(
            other.errors
                == """
                Error: The attestation document was rejected: it does not have the expected nonce.\n  hint: The \
                document may be old, or belong to another request. Request a new one.\n
                """)
    }

    @Test("a key from any other source must be the attested one")
    func answer() async throws {
        let document = ["--document", path("setup.cbor"), "--nonce", "010203"]
        for more in [["--answer", path("genesis.json")], genesis + ["--answer", path("boot.json")]] {
            #expect(await seal(document + more).status == .done)
        }
        try folder.write(Hex.encode(TrialQuorum.pair("mallory").publicKey.bytes), "other.pub")
        let run = await seal(document + genesis + ["--ephemeral-key", path("other.pub")])
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(
            run.errors.hasPrefix(
                "Error: The gateway's ephemeral key doesn't match the key in the enclave's attestation, "))
        let key = JSONValue.list(of: try TrialQuorum.pair("mallory").publicKey.bytes)
        let lying = quorum.answer.replacing(["ephemeral_key"], with: key)
        try await StubGateway.with(answering: gateway(genesis: lying)) { _, url in
            let run = await seal(["--url", url])
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(
                run.errors.hasPrefix(
                    "Error: The gateway's ephemeral key doesn't match the key in the enclave's attestation, "))
        }
    }

    @Test("without --root and --policy, nothing is sealed for a development enclave")
    func aws() async throws {
        let run = await seal(genesis + ["--document", path("setup.cbor"), "--nonce", "010203"], policy: false)
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(
            run.errors == """
                Error: The attestation document was rejected: its certificates lead to a root that is not trusted.
                  hint: Specify the roots that you trust with --root or --policy.

                """)
        #expect(!MemberFiles.exists(path("state/nonces.json")))
    }

    @Test("a document with another manifest, another program or no key is refused")
    func otherEnclaves() async throws {
        var registers = TrialModule.registers
        registers[0][0] ^= 1
        let documents: [([UInt8], String)] = [
            (try module.setup(of: TrialQuorum(nonce: 8)), "The attested enclave has a different manifest: "),
            (
                try TrialModule(registers: registers).setup(of: quorum),
                "The attestation document was rejected: PCR0 does not match the accepted measurements."
            ),
            (try module.genesis(of: quorum), "The attestation document doesn't bind a key to a manifest: "),
        ]
        for (document, sentence) in documents {
            try folder.write(document, "other.cbor")
            let run = await seal(genesis + ["--document", path("other.cbor")])
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("Error: \(sentence)"))
        }
    }

    @Test("a document with an expired certificate is refused")
    func expired() async throws {
        let late = Moment(milliseconds: TrialModule.moment.milliseconds + 86_400_000)
        let run = await seal(genesis + ["--document", path("setup.cbor")], clock: late)
        #expect(run.status == .failed)
        #expect(run.errors.contains("a certificate had expired at the verification time."))
    }

    @Test(
        "incomplete or conflicting options are misuse",
        arguments: [
            ["--document", "d"], ["--nonce", "01"], ["--genesis", "g", "--document", "d", "--nonce", ""],
            ["--genesis", "g", "--document", "d", "--nonce", "xy"], ["--insecure-development"],
            ["--genesis", "-", "--document", "-"], ["--genesis", "g", "--root", "-", "--document", "-"],
        ]
    )
    func misuse(more: [String]) async {
        let run = await seal(more)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
    }
}
