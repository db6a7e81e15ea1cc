// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Quorum
import Rules
import Testing
import TextFormats

@testable import Members
@testable import Session

@Suite("renclave approve-operation")
struct ApproveOperationTests {
    let folder: TrialFolder
    let quorum: TrialQuorum
    let operation: OfferedOperation

    init() throws {
        folder = try TrialFolder()
        quorum = try TrialQuorum()
        let recipient = Hex.encode(try TrialQuorum.pair("me").publicKey.bytes)
        let answer =
            #"{"operation":{"kind":"export","quorum_key_fingerprint":"\#(quorum.fingerprint)","seed_type":"hot","#
            + #""seed_data":"a\u202Eb","strength":256,"recipient":"\#(recipient)"},"approvals_needed":2,"#
            + #""valid_until_ms":\#(TrialModule.moment.milliseconds + 60_000),"error":"x","code":403}"#
        operation = try OfferedOperation(Array(answer.utf8))
        try folder.write(answer.utf8, "answer.json")
        try folder.write(quorum.manifest.encoded(), "manifest.json")
        try folder.write(TrialQuorum.secret("bob"), "bob.secret")
        try folder.write(TrialQuorum.secret("mallory"), "mallory.secret")
    }

    private func approve(
        _ more: [String] = [], key: String = "bob", typed: [String]? = ["yes"], clock: Moment = TrialModule.moment
    ) async -> RecordedSession {
        await RecordedSession.run(
            [
                "approve-operation", folder.path(of: "answer.json"), "--key", folder.path(of: "\(key).secret"),
                "--alias",
                "bob",
            ] + more, typed: typed, clock: clock)
    }

    private var own: [String] { ["--manifest", folder.path(of: "manifest.json")] }
    private var recipient: String { Hex.encode(operation.recipientFingerprint ?? []) }

    @Test("the operation is shown in words, and the approval is an element of approvals")
    func approval() async throws {
        let run = await approve(own + ["--recipient", recipient])
        #expect(run.status == .done)
        for line in [
            "Operation   Export a wallet's seed phrase to the recipient", "Seed type   \"hot\"",
            "Seed data   \"a\\u{202E}b\"", "Recipient   \(recipient)", "The recipient matches --recipient.",
            "The quorum key matches the one in your manifest.",
        ] {
            #expect(run.errors.contains(line + "\n"), "\(run.errors)")
        }
        #expect(!run.errors.contains("needed"), "no one signs the number of approvals")
        let approval = try OperationApproval(file: Array(run.output.utf8))
        #expect(approval.memberAlias == "bob")
        #expect(operation.approver(approval, in: quorum.genesis.manifest) == 1)
        #expect(try OfferedOperation(operation.json) == operation)
    }

    @Test("without a yes, nothing is signed")
    func refusal() async {
        for typed in [["no"], [""], []] {
            let run = await approve(typed: typed)
            #expect(run.status == .failed && run.output.isEmpty)
        }
        let piped = await approve(typed: nil)
        #expect(piped.status == .misuse)
        let unchecked = await approve(own + ["--yes"], typed: nil)
        #expect(unchecked.status == .misuse && unchecked.errors.contains("--yes requires --recipient and --manifest"))
    }

    @Test("another recipient, another quorum key, a key of another member and an old operation are refused")
    func differences() async throws {
        let other = await approve(["--recipient", quorum.fingerprint])
        #expect(other.errors.contains("Error: The recipient's fingerprint doesn't match --recipient."))
        try folder.write(TrialQuorum().manifest.encoded(), "other.json")
        let foreign = await approve(["--manifest", folder.path(of: "other.json")])
        #expect(foreign.errors.contains("Error: The operation is for a different quorum key"))
        let stranger = await approve(own, key: "mallory")
        #expect(stranger.errors.contains("Error: This key doesn't belong to any member"))
        let late = await approve(clock: Moment(milliseconds: TrialModule.moment.milliseconds + 60_000))
        #expect(late.errors.contains("Error: The deadline for approvals passed"))
        for run in [other, foreign, stranger, late] { #expect(run.status == .failed && run.output.isEmpty) }
    }

    @Test("a file that is not an operation is refused with the name of the missing field")
    func otherFile() async throws {
        try folder.write(#"{"error":"x","code":403}"#.utf8, "answer.json")
        let run = await approve()
        #expect(
            run.errors.hasPrefix("Error: This is not an operation to approve: The field \"operation\" is required."))
    }
}
