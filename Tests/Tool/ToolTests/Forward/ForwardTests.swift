// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Session

@Suite("renclave forward")
struct ForwardTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    let source: StubEnclave

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum(recovery: true)
        source = try StubEnclave.holding(quorum)
        try folder.write(TrialModule.policy, "policy.json")
    }

    private var keyCheck: String { String(quorum.fingerprint.prefix(16)) }

    private func run(_ from: String, _ to: [String], _ more: [String] = []) async -> RecordedSession {
        await RecordedSession.run(["forward", "--from", from] + to.flatMap { ["--to", $0] } + more)
    }

    // MARK: The exchange

    @Test("the key is forwarded, and each check is printed on a line")
    func whole() async throws {
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, stubs in
            let run = await run(from, to, ["--expect-key", quorum.fingerprint.uppercased()])
            #expect(run.status == .done)
            #expect(run.errors.isEmpty)
            let hash = Hex.encode(quorum.genesis.manifest.hash)
            let lines = run.outputLines
            #expect(
                Array(lines.prefix(8)) == [
                    "Source \(from)", "  ApplicationReady: quorum key \(quorum.fingerprint), key check \(keyCheck)",
                    "  Manifest: \(hash), namespace \"trial\", nonce 7, with the same quorum key",
                    "  Compared: the quorum key is the expected one", "Target \(to[0])",
                    "  In state WaitingForBootInstruction",
                    "  Received the manifest and computed the same hash, \(hash)",
                    "  Received a challenge from the source: a nonce that is valid for one attestation document",
                ])
            #expect(lines[8] == "  Document: contains the nonce")
            #expect(lines[9] == "  Document: contains the manifest's hash")
            #expect(lines[10] == "  Document: PCR0 to PCR3 match the manifest")
            #expect(lines[11].hasPrefix("  Document: the key matches the gateway's response, "))
            #expect(lines[12] == "  Document: PCR16 binds the key to the manifest")
            #expect(
                Array(lines.dropFirst(13)) == [
                    "  Document: verified only by the source. To verify it locally, add --root or --policy",
                    "  Exported: the source accepted the document, and the quorum key signed the sealed key",
                    "  ApplicationReady: holds the same quorum key, with the same fingerprint and key check", "",
                ])
            #expect(target.phase == "ApplicationReady")
            #expect(
                stubs[0].requests.map(\.line) == [
                    "GET /enclave/info HTTP/1.1", "GET /enclave/manifest HTTP/1.1",
                    "POST /enclave/export-challenge HTTP/1.1", "POST /enclave/export-key HTTP/1.1",
                ])
            #expect(
                stubs[1].requests.map(\.line) == [
                    "GET /enclave/info HTTP/1.1", "POST /enclave/share-manifest HTTP/1.1",
                    "POST /enclave/generate-attestation HTTP/1.1", "POST /enclave/inject-key HTTP/1.1",
                    "GET /enclave/info HTTP/1.1",
                ])
        }
    }

    @Test("forwarding the key again succeeds and changes nothing")
    func again() async throws {
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, stubs in
            #expect(await run(from, to).status == .done)
            let before = stubs[1].requests.count
            let again = await run(from, to)
            #expect(again.status == .done)
            #expect(
                again.output.hasSuffix(
                    """
                    Target \(to[0])
                      ApplicationReady: already holds the same quorum key, with the same fingerprint and key check

                    """))
            #expect(stubs[1].requests.count == before + 1)
        }
    }

    @Test("several targets receive the key from one source")
    func star() async throws {
        let targets = try (0..<3).map { _ in try StubEnclave.fresh(quorum) }
        try await source.with(targets) { from, to, _ in
            let run = await RecordedSession.run(["forward", "--from", from, "--to"] + to)
            #expect(run.status == .done)
            #expect(targets.map(\.phase) == Array(repeating: "ApplicationReady", count: 3))
        }
    }

    @Test("a target that has received the key can be the next source")
    func chain() async throws {
        let (first, second) = (try StubEnclave.fresh(quorum), try StubEnclave.fresh(quorum))
        try await source.with([first, second]) { from, to, _ in
            #expect(await run(from, [to[0]]).status == .done)
            #expect(await run(to[0], [to[1]]).status == .done)
            #expect(second.phase == "ApplicationReady")
        }
    }

    @Test("with a policy, the command also verifies the target's document")
    func verified() async throws {
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, _ in
            let run = await run(from, to, ["--policy", folder.path(of: "policy.json")])
            #expect(run.status == .done)
            #expect(
                run.output.contains(
                    "  Document: verified locally against \(KnownRoot.development.meaning)\n"))
        }
    }

    @Test("if the policy refuses the target's document, the source is not asked for the key")
    func refusedDocument() async throws {
        let other = try folder.write(#"{"roots":["\#(String(repeating: "ab", count: 32))"]}"#, "other.json")
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, stubs in
            let run = await run(from, to, ["--policy", other])
            #expect(run.status == .failed)
            #expect(run.errors.contains("Error: \(to[0]): The attestation document was rejected: "))
            #expect(!stubs[0].requests.contains { $0.path == "/enclave/export-key" })
        }
    }

    @Test("forwarding can be repeated after an interruption at any step", arguments: [false, true])
    func interrupted(afterwards isAfterwards: Bool) async throws {
        let target = try StubEnclave.fresh(quorum)
        let paths = ["/enclave/share-manifest", "/enclave/generate-attestation", "/enclave/inject-key"]
        try await source.with([target]) { from, to, _ in
            for path in ["/enclave/export-challenge", "/enclave/export-key"] {
                source.fail(path, with: Self.cut, afterwards: isAfterwards)
                let broken = await run(from, to)
                #expect(broken.status == .failed)
                #expect(broken.errors.contains("Error: \(to[0]): The gateway at \(from) cannot be reached: "))
                source.fail(path, with: nil)
            }
            for path in paths {
                target.fail(path, with: Self.cut, afterwards: isAfterwards)
                let broken = await run(from, to)
                #expect(broken.status == .failed)
                #expect(broken.errors.contains("Error: \(to[0]): The gateway at \(to[0]) cannot be reached: "))
                target.fail(path, with: nil)
            }
            #expect(target.phase == (isAfterwards ? "ApplicationReady" : "WaitingForForwardedKey"))
            #expect(await run(from, to).status == .done)
            #expect(target.phase == "ApplicationReady")
        }
    }

    /// An answer whose connection ends in the middle.
    static let cut = Array("HTTP/1.1 200 X\r\nContent-Length: 9\r\n\r\n{".utf8)

    @Test("an unreachable target is named, and the next one is tried")
    func unreachable() async throws {
        let target = try StubEnclave.fresh(quorum)
        try await source.with([target]) { from, to, _ in
            let gone = "http://127.0.0.1:1"
            let run = await RecordedSession.run(["forward", "--from", from, "--to", gone, to[0]])
            #expect(run.status == .failed)
            #expect(
                run.errors.contains("Error: \(gone): The gateway at \(gone) cannot be reached: connection refused.\n"))
            #expect(target.phase == "ApplicationReady")
        }
    }

    @Test("a timeout names the gateway that did not answer")
    func silent() async throws {
        try await StubGateway.with(answering: { _ in nil }) { _, url in
            let address = try #require(GatewayAddress(url))
            let expected = CommandFailure.unreachable(address, because: "no response within 0 s")
            _ = try await GatewayClient.withClients(of: [.standard, address], timeLimit: .milliseconds(20)) { clients in
                await #expect(throws: expected) { _ = try await clients[1].call(EnclaveInformation.call) }
            }
        }
    }

    // MARK: A later manifest

    @Test("--manifest sends a later manifest instead of the source's own")
    func later() async throws {
        let manifest = try quorum.manifest(nonce: 8)
        let envelope = try quorum.approved(manifest)
        let file = try folder.write(envelope.encoded(), "later.json")
        try await source.with([StubEnclave.fresh(quorum)]) { from, to, stubs in
            let run = await run(from, to, ["--manifest", file, "--json"])
            #expect(run.status == .done)
            let json = try JSONValue(parsing: Array(run.output.utf8))
            #expect(json.member("manifest_hash") == .string(Hex.encode(manifest.hash())))
            let sent = try JSONValue(parsing: Array(stubs[1].requests[1].body.utf8))
            #expect(sent.member("manifest_envelope") == envelope.json)
            #expect(sent.member("share_commitments") == quorum.commitments)
            let again = await self.run(from, to)
            #expect(again.status == .done)
            #expect(again.output.contains("\n  Has a different manifest, \(Hex.encode(manifest.hash())); "))
        }
    }

    @Test("a manifest that the source would refuse is refused before any target is asked")
    func noSuccessor() async throws {
        var share = try quorum.manifest(nonce: 8)
        share.shareSet.threshold = 3
        var approvers = try quorum.manifest(nonce: 8)
        approvers.manifestSet.threshold = 3
        var elsewhere = try quorum.manifest(nonce: 8)
        elsewhere.namespace.name = "other"
        let cases: [(Manifest, String)] = [
            (try TrialQuorum().manifest, "has a different quorum key"),
            (elsewhere, #"is for the namespace "other", not "trial""#),
            (try quorum.manifest(nonce: 6), "has nonce 6, which must be greater than 7"),
            (try quorum.manifest(nonce: 7, arguments: ["x"]), "has nonce 7, which must be greater than 7"),
            (approvers, "has a different manifest set"), (share, "has a different share set"),
            (try quorum.manifest(nonce: 8), "has only 0 of the 2 valid approvals that it needs"),
        ]
        try await source.with([StubEnclave.fresh(quorum)]) { from, to, stubs in
            for (manifest, reason) in cases {
                let file = try folder.write(manifest.encoded(), "later.json")
                let run = await run(from, to, ["--manifest", file])
                #expect(run.status == .failed)
                #expect(
                    run.errors
                        == """
                        Error: The source would refuse to forward its key: the manifest passed with --manifest \
                        \(reason).\n
                        """)
            }
            #expect(stubs[1].requests.isEmpty)
        }
    }

    @Test(
        "a later manifest without enough valid approvals is refused before any target is asked",
        arguments: [(["alice"], 1), (["alice", "alice"], 1), (["bob", "mallory"], 1), ([], 0)]
    )
    func unapproved(aliases: [String], valid: Int) async throws {
        let envelope = try quorum.approved(quorum.manifest(nonce: 8), by: aliases)
        let file = try folder.write(envelope.encoded(), "later.json")
        try await source.with([StubEnclave.fresh(quorum)]) { from, to, stubs in
            let run = await run(from, to, ["--manifest", file])
            #expect(run.status == .failed)
            #expect(
                run.errors
                    == "Error: The source would refuse to forward its key: the manifest passed with --manifest "
                    + "has only \(valid) of the 2 valid approvals that it needs.\n")
            #expect(stubs[1].requests.isEmpty)
        }
    }

    @Test("--manifest also accepts the source's own manifest, even without approvals")
    func sameManifest() async throws {
        let file = try folder.write(quorum.envelope.encoded(), "same.json")
        try await source.with([StubEnclave.fresh(quorum)]) { from, to, _ in
            #expect(await run(from, to, ["--manifest", file]).status == .done)
        }
    }

    // MARK: For scripts

    @Test("--json prints one object with the result for each target")
    func json() async throws {
        let (good, bad) = (try StubEnclave.fresh(quorum), try StubEnclave.fresh(quorum, in: "GenesisBooted"))
        try await source.with([good, bad]) { from, to, _ in
            let run = await run(from, to, ["--json", "--expect-key", quorum.fingerprint])
            #expect(run.status == .failed)
            let json = try JSONValue(parsing: Array(run.output.utf8))
            #expect(
                try json.members().map(\.name) == [
                    "from", "quorum_key_fingerprint", "key_check", "manifest_hash", "targets",
                ])
            #expect(json.member("from") == .string(from))
            #expect(json.member("key_check") == .string(keyCheck))
            let targets = try json.required("targets").elements()
            #expect(targets.map { $0.member("url") } == to.map { .string($0) })
            #expect(targets.map { $0.member("done") } == [.bool(true), .bool(false)])
            #expect(targets.map { $0.member("outcome") } == [.string("forwarded"), .string("failed")])
            #expect(targets[0].member("error") == .null)
            #expect(
                targets[1].member("error")
                    == .string("The enclave is in state \"GenesisBooted\" and cannot receive a forwarded key."))
        }
    }

    @Test(
        "misuse ends with exit status 2, and a password in an address is not printed",
        arguments: [
            [], ["--from", "http://127.0.0.1:1"], ["--to", "http://127.0.0.1:1"],
            ["--from", "ftp://x", "--to", "http://127.0.0.1:1"],
            ["--from", "http://127.0.0.1:1", "--to", "http://me:hunter2@127.0.0.1"],
            ["--from", "http://127.0.0.1:1", "--to", "http://127.0.0.1:1/"],
            ["--from", "http://127.0.0.1:1", "--to", "http://127.0.0.1:2", "http://127.0.0.1:2"],
            ["--from", "http://127.0.0.1:1", "--to", "http://127.0.0.1:2", "--expect-key", "12"],
            ["--from", "http://127.0.0.1:1", "--to", "http://127.0.0.1:2", "--manifest", "-", "--policy", "-"],
        ]
    )
    func misuse(arguments: [String]) async {
        let run = await RecordedSession.run(["forward"] + arguments)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
    }

    @Test("an invalid fingerprint in EXPECTED_QUORUM_KEY is misuse")
    func misusedVariable() async {
        let run = await RecordedSession.run(
            ["forward", "--from", "http://127.0.0.1:1", "--to", "http://127.0.0.1:2"],
            environment: ["EXPECTED_QUORUM_KEY": "12"])
        #expect(run.status == .misuse)
        #expect(run.errors == "Error: EXPECTED_QUORUM_KEY must be a fingerprint: 64 hexadecimal characters.\n")
    }
}
