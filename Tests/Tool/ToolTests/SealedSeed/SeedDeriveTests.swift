// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import Quorum
import Testing
import TextFormats

@testable import Session

@Suite("renclave seed derive")
struct SeedDeriveTests {
    let folder: TrialFolder
    let quorum: TrialQuorum

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        try folder.write(quorum.manifest.encoded(), "manifest.json")
        try folder.write(TrialModule.policy, "policy.json")
        for name in TrialQuorum.aliases + ["mallory"] {
            try folder.write(TrialQuorum.secret(name), "\(name).secret")
        }
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private func derive(
        _ url: String, _ more: [String] = [], data: String = "customer 1", typed: [String]? = nil,
        clock: Moment = TrialModule.moment
    ) async -> RecordedSession {
        await RecordedSession.run(
            [
                "seed", "derive", "--type", "wallet", "--data", data, "--strength", "128", "--manifest",
                path("manifest.json"), "--policy", path("policy.json"), "--folder", path("request"), "--url", url,
            ] + more, typed: typed, clock: clock)
    }

    private func approve(_ name: String) async -> RecordedSession {
        await RecordedSession.run(
            [
                "approve-operation", path("request/operation.json"), "--key", path("\(name).secret"), "--alias", name,
                "--manifest", path("manifest.json"), "--output", path("request"),
            ], typed: ["yes"])
    }

    @Test("without approvals the phrase is there after one command, and nothing is saved")
    func development() async throws {
        try await StubGateway.with(answering: SealingGateway(quorum).answer) { stub, url in
            let run = await derive(url)
            #expect(run.status == .done, "\(run.errors)")
            #expect(run.output.contains("1. employ") && run.output.contains("12. meadow"))
            #expect(run.output.contains("\"customer 1\""))
            #expect(!MemberFiles.exists(path("request")))
            #expect(stub.requests.map(\.path) == ["/generate-seed", "/enclave/generate-attestation"])
        }
    }

    @Test("members approve the saved operation, and the same command then shows the phrase")
    func production() async throws {
        try await StubGateway.with(answering: SealingGateway(quorum, threshold: 2).answer) { _, url in
            let first = await derive(url)
            #expect(first.status == .failed && first.output.isEmpty)
            #expect(first.errors.contains("This needs approval from 2 members of the manifest set (0 so far)."))
            #expect(first.errors.contains(path("request/operation.json")))
            #expect(await approve("alice").status == .done)
            let second = await derive(url)
            #expect(second.status == .failed && second.errors.contains("manifest set (1 so far)."))
            #expect(await approve("carol").status == .done)
            let third = await derive(url)
            #expect(third.status == .done, "\(third.errors)")
            #expect(third.output.contains("1. employ"))
            #expect(!MemberFiles.exists(path("request")))
        }
    }

    @Test("members whose keys are on this machine approve after one question")
    func memberKeys() async throws {
        try await StubGateway.with(answering: SealingGateway(quorum, threshold: 2).answer) { _, url in
            let keys = ["--member-key", path("alice.secret"), path("bob.secret")]
            let refused = await derive(url, keys, typed: ["no"])
            #expect(refused.status == .failed && refused.output.isEmpty)
            #expect(!MemberFiles.exists(path("request")))
            let run = await derive(url, keys, typed: ["yes"])
            #expect(run.status == .done, "\(run.errors)")
            #expect(run.errors.contains("Seed data   \"customer 1\""))
            #expect(!MemberFiles.exists(path("request")))
            // An approval that is not enough is kept with the request.
            let one = await derive(url, ["--yes", "--member-key", path("alice.secret")])
            #expect(one.status == .failed && one.errors.contains("manifest set (1 so far)."))
            #expect(await approve("bob").status == .done)
            #expect(await derive(url).status == .done)
            let stranger = await derive(url, ["--yes", "--member-key", path("mallory.secret")])
            #expect(stranger.errors.hasPrefix("Error: A key passed with --member-key doesn't belong to any member"))
        }
    }

    @Test("a folder of another wallet, or one that others can open, is not used")
    func otherFolder() async throws {
        try await StubGateway.with(answering: SealingGateway(quorum, threshold: 2).answer) { _, url in
            _ = await derive(url)
            let other = await derive(url, data: "customer 2")
            #expect(other.errors.contains("contains a request for a different wallet"))
            #expect(unsafe chmod(path("request"), 0o755) == 0)
            let open = await derive(url)
            #expect(open.errors.hasPrefix("Error: Other users may be able to access the directory"))
            for run in [other, open] { #expect(run.status == .failed && run.output.isEmpty) }
        }
    }

    @Test("an approval of another request is refused with the name of its file")
    func otherApproval() async throws {
        try await StubGateway.with(answering: SealingGateway(quorum, threshold: 2).answer) { _, url in
            _ = await derive(url)
            #expect(await approve("alice").status == .done)
            #expect(MemberFiles.exists(path("request/alice.approval")))
            // After the end, the same command begins again, and drops what is no longer valid.
            let late = Moment(milliseconds: TrialModule.moment.milliseconds + 3_600_001)
            #expect(await derive(url, clock: late).status == .failed)
            try folder.write(quorum.manifest.encoded(), "request/x.approval")
            let run = await derive(url)
            #expect(run.errors.contains("request/x.approval\" is not an approval"))
        }
    }

    @Test(
        "a gateway that lies is noticed, and nothing is shown or saved",
        arguments: [
            (.ownPhrase, 0, "The proof wasn't signed by the attested enclave"),
            (.noProof, 0, "The response has no proof"),
            (.otherWallet, 0, ""), (.ownRecipient, 2, "The gateway is asking members to approve something that"),
        ] as [(SealingGateway.Lie, Int, String)])
    func lies(lie: SealingGateway.Lie, threshold: Int, words: String) async throws {
        try await StubGateway.with(answering: SealingGateway(quorum, threshold: threshold, lie: lie).answer) { _, url in
            let run = await derive(url)
            #expect(run.status == .failed && run.output.isEmpty)
            #expect(run.errors.hasPrefix("Error: \(words)"), "\(run.errors)")
            #expect(!run.errors.contains("employ"))
            #expect(!MemberFiles.exists(path("request")))
        }
    }

    @Test("the enclave must be verified, unless --insecure-development is given")
    func unverified() async throws {
        let line = ["seed", "derive", "--type", "t", "--data", "d", "--folder", path("request")]
        let run = await RecordedSession.run(line)
        #expect(run.status == .misuse && run.errors.contains("--manifest"))
        try await StubGateway.with(answering: SealingGateway(quorum, lie: .noProof).answer) { _, url in
            let run = await RecordedSession.run(line + ["--strength", "128", "--insecure-development", "--url", url])
            #expect(run.status == .done, "\(run.errors)")
            #expect(run.errors.hasPrefix("Warning: Verification is off. Others may know this phrase."))
        }
    }
}
