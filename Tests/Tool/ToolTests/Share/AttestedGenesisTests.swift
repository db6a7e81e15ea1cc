// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
import Testing
import TextFormats

@testable import GatewayAccess
@testable import Session

@Suite("renclave share decrypt and manifest approve with an attested genesis")
struct AttestedGenesisTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    /// 90 days after the genesis.
    static let later = Moment(milliseconds: TrialModule.moment.milliseconds + 90 * 86_400_000)

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        try folder.write(quorum.answer(attestedBy: TrialModule().genesis(of: quorum, nonce: [7])).line, "genesis.json")
        try folder.write(quorum.answer.line, "bare.json")
        try folder.write(quorum.request.line, "request.json")
        try folder.write(TrialModule.policy, "policy.json")
        try folder.write(TrialModule.roots, "roots.json")
        for name in ["alice", "bob"] { try folder.write(TrialQuorum.secret(name), "\(name).secret") }
    }

    private func path(_ name: String) -> String { folder.path(of: name) }

    private func decrypt(
        _ genesis: String = "genesis.json", policy: String = "policy.json", _ more: [String] = []
    ) async -> RecordedSession {
        await RecordedSession.run(
            [
                "share", "decrypt", "--key", path("bob.secret"), "--alias", "bob", "--genesis", path(genesis),
                "--request", path("request.json"), "--policy", path(policy),
            ] + more, clock: Self.later)
    }

    private func approve(
        _ file: String = "genesis.json", policy: String = "policy.json", _ more: [String] = []
    ) async -> RecordedSession {
        await RecordedSession.run(
            [
                "manifest", "approve", path(file), "--key", path("alice.secret"), "--alias", "alice", "--request",
                path("request.json"), "--yes", "--state", path("state"), "--policy", path(policy),
            ] + more, clock: Self.later)
    }

    private static let attested =
        "Attested: an enclave created this exact genesis on 2027-01-15 08:00:00 UTC, verified against "
        + "\(KnownRoot.development.meaning).\n"

    @Test("with measurements, the attestation shows that there is no recovery key")
    func vouched() async throws {
        let share = await decrypt()
        #expect(share.status == .done)
        #expect(share.output == Hex.encode(try quorum.share("bob")) + "\n")
        #expect(
            share.errors.hasPrefix(
                "Not compared: the pivot's hash, which is not in the request; PCR3.\n" + Self.attested))
        #expect(share.errors.contains("\nRecovery key   none\n"))
        let approval = await approve()
        #expect(approval.status == .done)
        #expect(approval.errors.contains("\nRecovery key  none\n"))
        #expect(approval.errors.contains(Self.attested))
        #expect(!approval.errors.contains("Warning"))
    }

    @Test("without measurements, a warning says that the program was not checked; --pcrs can check it")
    func noMeasurements() async throws {
        let share = await decrypt(policy: "roots.json")
        #expect(share.status == .done)
        #expect(share.errors.contains("Warning: The program running in that enclave wasn't verified, "))
        #expect(share.errors.contains("Recovery key   none listed (attested by an unverified program)\n"))
        let lines = (0..<3).map { "\(Hex.encode(TrialModule.registers[$0])) PCR\($0)\n" }
        try folder.write(lines.joined(), "release.pcrs")
        let approval = await approve(policy: "roots.json", ["--pcrs", path("release.pcrs")])
        #expect(approval.status == .done)
        #expect(!approval.errors.contains("Warning: The program running in that enclave"))
    }

    @Test("a policy that trusts AWS's root without measurements is refused")
    func anyProgram() async throws {
        try folder.write("{}", "aws.json")
        let (share, approval) = (await decrypt(policy: "aws.json"), await approve(policy: "aws.json"))
        for run in [share, approval] {
            #expect(run.status == .failed)
            #expect(run.errors.contains("Error: Without measurements, AWS's root vouches for any program"))
        }
    }

    @Test("the answer to an attested genesis cannot hide a recovery key")
    func recoveryKey() async throws {
        let recovered = try TrialQuorum(recovery: true)
        try folder.write(
            recovered.answer(attestedBy: TrialModule().genesis(of: recovered)).line, "genesis.json")
        let refused = await decrypt()
        #expect(refused.status == .failed)
        #expect(refused.errors.contains("differs: the seed is also sealed to a disaster recovery key"))
        // Without the recovery key, the answer is not the attested genesis.
        try folder.write(quorum.answer(attestedBy: TrialModule().genesis(of: recovered)).line, "genesis.json")
        let stripped = await decrypt()
        #expect(stripped.status == .failed)
        #expect(stripped.output.isEmpty)
        #expect(
            stripped.errors.hasSuffix(
                "Error: The attestation document belongs to a different genesis: its user data is not the hash "
                    + "of this one.\n  hint: Don't use this genesis. Get an unmodified copy of the gateway's "
                    + "response to the genesis request.\n"
            ))
    }

    @Test("a genesis without an accepted attestation document is refused")
    func refused() async throws {
        for run in [await decrypt("bare.json"), await approve("bare.json")] {
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("Error: The genesis has no attestation document"))
        }
        try folder.write("{" + TrialModule.policy.drop { $0 != "," }.dropFirst(), "aws.json")
        for run in [await decrypt(policy: "aws.json"), await approve(policy: "aws.json")] {
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(run.errors.contains("its certificates lead to a root that is not trusted"))
        }
        #expect(!MemberFiles.exists(path("state/nonces.json")))
    }

    @Test("the document must contain the nonce in the member's request")
    func nonce() async throws {
        for (nonce, isCarried) in [([7] as [UInt8], true), ([8], false)] {
            let asked = JSONValue.object(
                try quorum.request.members() + [JSONMember(name: "nonce", value: .list(of: nonce))])
            try folder.write(asked.line, "request.json")
            #expect(await decrypt().status == (isCarried ? .done : .failed))
            #expect(await approve().status == (isCarried ? .done : .failed))
        }
    }

    @Test("without --root and --policy, a warning says that the genesis is not verified")
    func unverified() async throws {
        let run = await RecordedSession.run([
            "share", "decrypt", "--key", path("bob.secret"), "--alias", "bob", "--genesis", path("genesis.json"),
            "--request", path("request.json"),
        ])
        #expect(run.status == .done)
        #expect(run.errors.contains("Warning: No verified attestation document shows that "))
        #expect(run.errors.contains("Recovery key   none listed (not attested)\n"))
    }

    @Test("--policy is refused for a file that cannot have an attestation document")
    func noGenesis() async throws {
        try folder.write(quorum.manifest.encoded(), "manifest.json")
        let approval = await approve("manifest.json")
        #expect(approval.status == .failed)
        #expect(approval.errors.contains("This file isn't a genesis response, so there is no attestation document"))
        let share = await RecordedSession.run(
            ["share", "decrypt", "--key", "k", "--share", "s", "--policy", path("policy.json")])
        #expect(share.status == .misuse)
        try folder.write(quorum.genesis.output.encoded(), "genesis_output")
        let output = await decrypt("genesis_output")
        #expect(output.status == .failed)
        #expect(output.errors.contains("Error: The genesis has no attestation document"))
    }
}
